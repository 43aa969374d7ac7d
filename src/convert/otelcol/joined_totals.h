// A connector that counts spans keeps totals per sender if a later component distinguishes senders.
// Other exporters would then get several totals for one series, unlike in the Collector.
#pragma once

#include "text/yaml.h"

namespace alloy::convert::otelcol {

// Gives exporters without tenants a copy of the connector that sums over all senders. `root` must
// be valid.
void join_totals_without_tenants(YamlNode& root);

}  // namespace alloy::convert::otelcol
