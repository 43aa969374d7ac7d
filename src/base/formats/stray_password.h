// Keeps a password out of the parts of a login that are shown. A parser of one syntax takes a whole
// login of another, such as "db;user=ann;password=x", for the name of a host or a database.
#pragma once

#include <string>
#include <string_view>

#include "base/ascii.h"

namespace alloy {

// Replaces all that follows "password=" or "pwd=". No real host, user or database has such a name.
inline std::string without_stray_password(std::string_view name) {
  const std::string lower = ascii::lower(name);
  for (size_t equals = 0; (equals = lower.find('=', equals + 1)) != std::string::npos;) {
    const std::string_view key(lower.data(), lower.find_last_not_of(' ', equals - 1) + 1);
    if (key.ends_with("password") || key.ends_with("pwd"))
      return std::string(name.substr(0, equals + 1)) + "xxxxx";
  }
  return std::string(name);
}

}  // namespace alloy
