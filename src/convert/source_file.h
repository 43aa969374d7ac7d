// Reads the YAML file of another program.
#pragma once

#include <string_view>

#include "text/yaml.h"

namespace alloy::convert {

// Returns the first document. Errors: those of parse_yaml(), and keys that stand twice or are no
// texts.
Result<YamlNode> read_source_file(std::string_view text);

}  // namespace alloy::convert
