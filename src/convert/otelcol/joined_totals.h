// A connector that counts spans keeps its senders apart if a later component tells them apart. An
// exporter that doesn't would then get several totals for one series, where the Collector has one.
#pragma once

#include "text/yaml.h"

namespace alloy::convert::otelcol {

// Gives such exporters a copy of the connector that joins all senders. The tree must be checked.
void join_totals_without_tenants(YamlNode& root);

}  // namespace alloy::convert::otelcol
