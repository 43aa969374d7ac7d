// For services that take requests only up to a size.
#pragma once

#include <vector>

#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Messages of at most so many bytes, in order; one item that is larger stays as it is.
std::vector<otlp::Part> cut_to_size(otlp::Signal signal, std::string_view encoded,
                                    size_t bytes_max);

// Returns two messages with half of the items each. Returns none if there is only one item, or if
// the halves would hardly be smaller because of what their items share.
std::vector<otlp::Part> cut_in_half(otlp::Signal signal, std::string_view encoded);

}  // namespace alloy::otelcol
