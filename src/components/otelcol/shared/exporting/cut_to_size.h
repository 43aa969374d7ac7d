// Splits OTLP requests for services that limit the size of a request.
#pragma once

#include <vector>

#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Splits a message into parts of at most `bytes_max`, in order. A larger single item stays whole.
std::vector<otlp::Part> cut_to_size(otlp::Signal signal, std::string_view encoded,
                                    size_t bytes_max);

// Returns two messages with half of the items each. Returns none if there is only one item, or if
// the halves would hardly be smaller because of what their items share.
std::vector<otlp::Part> cut_in_half(otlp::Signal signal, std::string_view encoded);

}  // namespace alloy::otelcol
