// Finds out which headers of a request prove who sends it. Their values are secrets even where the
// configuration has them as plain texts.
#pragma once

#include <string_view>

namespace alloy {

// "Authorization", "X-Api-Key"
bool carries_credentials(std::string_view header);

}  // namespace alloy
