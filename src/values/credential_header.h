// Finds out which headers of a request prove who sends it. Their values are secrets even where the
// configuration has them as plain texts.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// "Authorization", "X-Api-Key"
bool carries_credentials(std::string_view header);

// Returns an argument of a command up to its first `name=` or `name:` with such a name. A flag may
// hold settings of its own, and only their parser knows where a value ends.
std::string without_credentials(std::string_view argument);

}  // namespace alloy
