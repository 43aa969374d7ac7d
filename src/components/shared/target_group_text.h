// Parses lists of target groups from files and HTTP servers:
// [{"targets": ["a:1", "b:2"], "labels": {"team": "x"}}]
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "components/shared/target_groups.h"

namespace alloy::discovery {

// Adds a label with the source to each target. The source of the n-th group is "<value>:<n>".
// Groups without targets are omitted.
struct GroupOrigin {
  std::string_view label;
  std::string_view value;
};

// Parses target groups in JSON. Unknown fields and wrong types are errors.
Result<std::vector<TargetGroup>> read_json_groups(std::string_view text, GroupOrigin origin);
// Parses target groups in YAML, where scalars of any type are read as text.
Result<std::vector<TargetGroup>> read_yaml_groups(const std::string& text, GroupOrigin origin);

}  // namespace alloy::discovery
