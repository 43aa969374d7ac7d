// Tells whether a text from outside may become a part of a path or of an object's name.
#pragma once

#include <string_view>

#include "base/text.h"

namespace alloy {

// A NUL would cut off what follows the text, and "." or ".." would undo what stands before it.
inline bool is_harmless_in_path(std::string_view value) {
  if (value.contains('\0')) return false;
  for (const std::string_view part : split(value, '/'))
    if (part == "." || part == "..") return false;
  return true;
}

}  // namespace alloy
