// For services that take requests only up to a size.
#pragma once

#include <vector>

#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// Messages of at most so many bytes, in order; one item that is larger stays as it is.
std::vector<otlp::Part> cut_to_size(otlp::Signal signal, std::string_view encoded,
                                    size_t bytes_max);

}  // namespace alloy::otelcol
