// Settings that earlier releases of the Collector took, and those that mean nothing to this
// program.
#pragma once

#include <string_view>

#include "convert/diagnostics.h"
#include "convert/otelcol/kinds.h"

namespace alloy::convert::otelcol {

// Moves obsolete settings to their present place and removes meaningless ones, each with a warning.
// `what` names the component: "exporter/otlp".
void update_older_settings(const Kind& kind, std::string_view what, YamlNode& settings,
                           Diagnostics& diagnostics);

}  // namespace alloy::convert::otelcol
