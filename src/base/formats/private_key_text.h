// Finds a private key in a text that isn't meant for one, such as the name of its file.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

bool contains_private_key(std::string_view text);

// Replaces what stands between the first and the last line of each key.
std::string hide_private_keys(std::string text);

}  // namespace alloy
