// Variables of the environment in the configuration of a Grafana Agent that was started with
// -config.expand-env. They are written as in a shell, but always with braces.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/error.h"
#include "convert/environment_text.h"

namespace alloy::convert::agent {

// Replaces "${NAME}", "${NAME:-default}" and the other forms that the agent knows: case, length,
// substring, removal and replacement. "$$" becomes "$", and "${1}" stays for regular expressions.
// Fails for an incomplete form. `gaps` gets the result's lines in which a variable is empty.
Result<std::string> substitute(std::string_view text, std::set<size_t>* gaps = nullptr,
                               ExpandedVariables* expanded = nullptr);

}  // namespace alloy::convert::agent
