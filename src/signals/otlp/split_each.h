// Cuts a message as split() does, but holds only one part at a time.
#pragma once

#include <functional>

#include "signals/otlp/batch.h"

namespace alloy::otlp {

// A part ends once it has about `bytes_min`, without what it repeats of the part before.
void split_each(Signal signal, std::string_view encoded, size_t bytes_min,
                std::function<void(Part)> take);

}  // namespace alloy::otlp
