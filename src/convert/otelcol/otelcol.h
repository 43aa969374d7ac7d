// Converts configurations of an OpenTelemetry Collector.
#pragma once

#include "convert/convert.h"

namespace alloy::convert::otelcol {

// The format "otelcol" gives the same text as Grafana Alloy.
Conversion convert(const Input& input);
// The format "otel" gives the components that `alloy otel` runs, with the variables left in.
Conversion convert_as_collector(const Input& input);

}  // namespace alloy::convert::otelcol
