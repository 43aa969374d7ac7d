// Suggests similar names for a misspelled one, as in " Did you mean "version"?".
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace alloy::graphql {

// Names the candidates that are near to what was written, the nearest first; "" if none is.
std::string did_you_mean(std::string_view written, std::span<const std::string> candidates);

}  // namespace alloy::graphql
