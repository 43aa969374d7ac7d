// Turns what a Docker engine says about a container into a resource with metrics.
#pragma once

#include <map>
#include <string>

#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_docker_stats {

// Maps a container's labels and environment variables to names of resource attributes.
struct CopiedNames {
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> variables;
};

// The engine's answers to /containers/ID/json and /containers/ID/stats.
struct ContainerAnswers {
  JsonNode description;
  JsonNode stats;
};

void add_container(const ContainerAnswers& answers, const CopiedNames& copied, WallTime now,
                   SwitchedMetricsBuilder& builder);

}  // namespace alloy::otelcol::receiver_docker_stats
