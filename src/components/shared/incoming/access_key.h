// Checks the key that a sender has to present.
#pragma once

#include <string_view>

#include "services/http/basic_auth.h"

namespace alloy::incoming {

// An empty configured key matches nothing, since most likely its file or variable is missing.
inline bool is_right_key(std::string_view presented, std::string_view key) {
  return !key.empty() && equal_in_constant_time(presented, key);
}

}  // namespace alloy::incoming
