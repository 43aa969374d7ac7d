// The difference of two texts, as `diff -u` shows it.
#pragma once

#include <string>
#include <string_view>

namespace alloy::app {

// Returns the diff from `from` to `to`, with the two names in its header. It is empty if the texts
// are equal.
std::string unified_diff(std::string_view from_name, std::string_view from,
                         std::string_view to_name, std::string_view to);

}  // namespace alloy::app
