// Expands environment variables in texts, such as Prometheus' external labels.
#pragma once

#include <string>
#include <string_view>

namespace alloy::convert {

// "$NAME" and "${NAME}" become the variable's value, nothing if it is not set; "$$" becomes "$".
std::string expand_environment(std::string_view text);

}  // namespace alloy::convert
