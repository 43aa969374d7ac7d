// The variables that the program was started with.
#pragma once

#include <cstdlib>
#include <string>

namespace alloy {

// The value of a variable; empty if it is not set.
inline std::string environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? std::string() : std::string(value);
}

}  // namespace alloy
