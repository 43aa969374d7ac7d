// Finds a private key in a text that isn't meant for one, such as the name of its file.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

bool contains_private_key(std::string_view text);

// Overwrites the content of each key, also of one that is cut off. Lines and columns stay.
std::string hide_private_keys(std::string text);

}  // namespace alloy
