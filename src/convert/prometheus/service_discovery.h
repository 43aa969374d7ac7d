// Converts the service discoveries of Prometheus (*_sd_configs) to discovery components.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "convert/convert.h"
#include "convert/pipeline.h"

namespace alloy::convert::prometheus {

// Tells whether a field of a scrape config is one of Prometheus' service discoveries, even if it
// can't be converted.
bool is_service_discovery(std::string_view field);

// Makes a component for each service discovery of the scrape config, sorted by name, and adds their
// targets. Discoveries without a component of ours are left out and reported separately.
struct DiscoveryInput {
  const YamlNode& scrape_config;
  std::string_view label;
  Catalogue catalogue;
  Purpose purpose = Purpose::text;
};
void convert_service_discovery(const DiscoveryInput& input, SourceReader& reader,
                               std::vector<Component>& components, TargetList& targets);
// Reports the service discoveries that can't be converted.
void check_service_discovery(const YamlNode& scrape_config, Purpose purpose,
                             Diagnostics& diagnostics);

}  // namespace alloy::convert::prometheus
