// Writes metrics that are Prometheus text already in the other formats that scrapers may ask for.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::wire {

// Both functions fail if the input isn't valid Prometheus text.

// Length-delimited messages io.prometheus.client.MetricFamily.
Result<std::string> text_as_protobuf(std::string_view text);
// OpenMetrics text, which has other names for types, and fractions in all floats.
Result<std::string> text_as_open_metrics(std::string_view text);

}  // namespace alloy::wire
