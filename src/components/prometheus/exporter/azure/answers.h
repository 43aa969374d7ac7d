// Converts the responses of Azure's management API to Prometheus metrics.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/exporter/metrics.h"
#include "text/json_document.h"

namespace alloy::prometheus::exporter_azure {

// Templates for the names of metrics. {type}, {metric}, {aggregation} and {unit} are replaced.
struct Templates {
  std::string name;
  std::string help;
};

// The metrics of one scrape.
struct Output {
  Metrics& metrics;
  // The help text that each metric got first. A metric has only one, but the template can yield
  // others, such as for each aggregation.
  std::map<std::string, std::string> help = {};
};

// The common settings of all metrics in a request.
struct Asked {
  std::string type;
  std::string subscription_id;
  std::string subscription_name;
  std::string timespan;
  std::string interval;
  std::vector<std::string> tags;  // The tags that become labels.
};

using Tags = std::map<std::string, std::string>;

// Adds the newest values. `resource` is empty if the answer covers many resources and names them
// itself. `tags` has the tags of each resource by its lower-case id.
void add_metrics(JsonNode answer, const Asked& asked, const std::string& resource,
                 const std::map<std::string, Tags>& tags, const Templates& templates, Output& out);

// These return the group G and name N in "/subscriptions/S/resourceGroups/G/providers/P/T/N".
std::string group_of(std::string_view resource);
std::string name_of(std::string_view resource);

}  // namespace alloy::prometheus::exporter_azure
