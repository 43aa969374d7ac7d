// Tells attributes of resources from those of spans and points, because other protocols don't
// distinguish them.
#pragma once

#include <string_view>

namespace alloy::otelcol {

// Tells whether OpenTelemetry's or OpenCensus' conventions define the attribute for resources.
bool is_resource_attribute(std::string_view name);

}  // namespace alloy::otelcol
