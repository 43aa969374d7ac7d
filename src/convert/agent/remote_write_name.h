// The names that Grafana Agent gives to remote_write configs without one. They are part of its
// metrics, so dashboards and alerts may know them.
#pragma once

#include <string>
#include <string_view>

#include "text/yaml.h"

namespace alloy::convert::agent {

// Returns "<instance>-3f2a91", with digits from the MD5 of all settings and defaults as JSON.
std::string remote_write_name(std::string_view instance, const YamlNode& config);

}  // namespace alloy::convert::agent
