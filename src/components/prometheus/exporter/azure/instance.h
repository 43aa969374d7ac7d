// The label `instance` of prometheus.exporter.azure.
#pragma once

#include <string>

#include "components/prometheus/exporter/azure/queries.h"

namespace alloy::prometheus::exporter_azure {

// Returns the settings as Go's yaml.v3 writes them. Grafana Alloy takes the MD5 of this text for
// `instance`, so every byte decides whether series keep their identity.
std::string settings_as_yaml(const Arguments& arguments);

}  // namespace alloy::prometheus::exporter_azure
