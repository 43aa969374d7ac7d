// The standard library: the names that every expression can use.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "values/value.h"

namespace alloy {

// The values of constants.*. They are set once, before anything is evaluated.
struct StandardConstants {
  std::string version;  // With or without a leading "v", which is added.
};
void set_standard_constants(StandardConstants constants);

// Returns the value of a top-level name (a namespace or a function), or null.
const Value* find_standard(std::string_view name);
std::vector<std::string_view> top_level_standard_names();

// Tells whether the top-level name is the old name of a function that is now in a namespace.
bool is_deprecated_standard(std::string_view name);
// Tells whether the top-level name is one that Grafana Alloy doesn't have.
bool is_added_standard(std::string_view name);
// Tells whether the top-level name tells something about the machine, which clients must not see.
bool is_standard_of_machine(std::string_view name);
// Tells whether a component name with this first part gets Grafana Alloy's shadowing warning.
bool warns_of_shadowing(std::string_view name);
// Tells whether the dotted name ("array.group_by") requires the experimental stability level.
bool is_experimental_standard(std::string_view path);

}  // namespace alloy
