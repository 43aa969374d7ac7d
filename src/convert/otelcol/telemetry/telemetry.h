// Converts `service.telemetry`, which says how a Collector reports about itself.
#pragma once

#include <vector>

#include "convert/convert.h"
#include "convert/otelcol/pipelines.h"

namespace alloy::convert::otelcol {

// `root` is the whole configuration, which must have a `service`.
void convert_telemetry(const YamlNode& root, Wiring wiring, std::vector<Component>& components,
                       Diagnostics& diagnostics);

}  // namespace alloy::convert::otelcol
