// Writes a tree as YAML again, for settings that our components take as a YAML string.
#pragma once

#include <string>

#include "text/yaml.h"

namespace alloy::convert {

// Uses the layout of Go's YAML library: two spaces per level, and lists aligned with their key.
std::string to_yaml(const YamlNode& node);

}  // namespace alloy::convert
