// Writes a tree as YAML again: for settings that are a text of their own with us.
#pragma once

#include <string>

#include "text/yaml.h"

namespace alloy::convert {

// In the manner of Go's YAML library: two blanks a level, lists as far left as their key.
std::string to_yaml(const YamlNode& node);

}  // namespace alloy::convert
