// Expands environment variables in texts, such as Prometheus' external labels.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace alloy::convert {

// References such as "${NAME}", each with a text that has taken its place.
using ExpandedVariables = std::set<std::pair<std::string, std::string>>;

// "$NAME" and "${NAME}" become the variable's value, nothing if it is not set; "$$" becomes "$".
std::string expand_environment(std::string_view text, ExpandedVariables* expanded = nullptr);

}  // namespace alloy::convert
