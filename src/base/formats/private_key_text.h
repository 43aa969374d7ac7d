// Recognises a private key in a setting that isn't meant for one, such as the name of its file.
#pragma once

#include <string_view>

namespace alloy {

inline bool contains_private_key(std::string_view text) {
  return text.contains("PRIVATE KEY-----");
}

}  // namespace alloy
