// Converts the responses of a Consul agent to metrics.
#pragma once

#include "components/shared/exporter/metrics.h"
#include "text/json_document.h"
#include "text/patterns/search_expression.h"

namespace alloy::prometheus::exporter_consul {

void add_peers(JsonNode answer, Metrics& out);        // Reads /v1/status/peers.
void add_leader(JsonNode answer, Metrics& out);       // Reads /v1/status/leader.
void add_nodes(JsonNode answer, Metrics& out);        // Reads /v1/catalog/nodes.
void add_lan_members(JsonNode answer, Metrics& out);  // Reads /v1/agent/members.
void add_wan_members(JsonNode answer, Metrics& out);  // Reads /v1/agent/members?wan=1.
void add_checks(JsonNode answer, Metrics& out);       // Reads /v1/health/state/any.
void add_service(JsonNode answer, Metrics& out);      // Reads /v1/health/service/X.
// Reads /v1/kv/X?recurse, and adds the numeric values of the keys that match the filter.
void add_values(JsonNode answer, const SearchExpression& filter, Metrics& out);

}  // namespace alloy::prometheus::exporter_consul
