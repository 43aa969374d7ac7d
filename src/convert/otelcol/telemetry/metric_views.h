// Converts `service.telemetry.metrics.views`, which drop or change a Collector's own metrics.
#pragma once

#include <vector>

#include "convert/diagnostics.h"
#include "convert/draft.h"
#include "text/yaml.h"

namespace alloy::convert::otelcol {

// Returns the blocks `view` of the components that serve or push these metrics.
std::vector<Draft> convert_views(const YamlNode& views, Diagnostics& diagnostics);

}  // namespace alloy::convert::otelcol
