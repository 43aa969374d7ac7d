// Converts the responses of an Elasticsearch cluster to metrics.
#pragma once

#include <string_view>

#include "components/shared/exporter/metrics.h"
#include "text/json_document.h"

namespace alloy::prometheus::exporter_elasticsearch {

// A numeric field of a response. Milliseconds become seconds unless the metric's name has that
// unit.
struct Field {
  std::string_view path;  // A JSON path such as "indices.docs.count".
  std::string_view name;  // The name after "elasticsearch_", or after a common prefix.
  MetricKind kind;
  std::string_view help;
};

void add_health(JsonNode answer, Metrics& out);  // Reads /_cluster/health.
void add_nodes(JsonNode answer, Metrics& out);   // Reads /_nodes/stats.
void add_indices(JsonNode answer, std::string_view cluster, Metrics& out);  // Reads /_all/_stats.
void add_aliases(JsonNode answer, std::string_view cluster, Metrics& out);  // Reads /_alias.
void add_index_settings(JsonNode answer, Metrics& out);    // Reads /_all/_settings.
void add_cluster_settings(JsonNode answer, Metrics& out);  // Reads /_cluster/settings.
void add_data_streams(JsonNode answer, Metrics& out);      // Reads /_data_stream/*/_stats.
// Reads /_slm/stats and /_slm/status.
void add_lifecycle(JsonNode statistics, JsonNode status, Metrics& out);
void add_snapshots(JsonNode answer, std::string_view repository,
                   Metrics& out);  // Reads /_snapshot/X/_all.

}  // namespace alloy::prometheus::exporter_elasticsearch
