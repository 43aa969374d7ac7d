// Determines the values of YAML scalars.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "text/yaml.h"
#include "values/value.h"

namespace alloy::stdlib {

// The value of a scalar. The tag is the empty text for plain scalars and "!" for quoted ones;
// "!!int" and the like ask for a type, other tags mean nothing.
Result<Value> resolve_yaml_scalar(std::string_view tag, const std::string& text);

// Returns how Go's library names a node in errors: "!!str `abc`", "!!seq", "!!map".
std::string describe_yaml(const YamlNode& node);

// Returns the error of Go's library for an unknown key. It hides the password in a key such as
// "password:x", which is what YAML makes of a setting whose blank is missing.
std::string describe_unknown_key(std::string_view key, std::string_view type);

// The instant of a YAML timestamp in RFC 3339, if the text is one: "2024-1-2" is
// "2024-01-02T00:00:00Z".
std::optional<std::string> yaml_timestamp(std::string_view text);

}  // namespace alloy::stdlib
