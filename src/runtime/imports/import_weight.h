// Imports that import each other multiply, and each has a copy of its text and watches its source.
#pragma once

#include <algorithm>
#include <string_view>

#include "base/text.h"

namespace alloy::runtime {

// Returns how many blocks a module counts as in the ModuleRoom.
inline size_t weight_of(size_t blocks, std::string_view module_id) {
  const auto depth = static_cast<size_t>(std::ranges::count_if(
      split(module_id, '/'), [](std::string_view part) { return part.starts_with("import."); }));
  return depth < 2 ? blocks : (blocks + 10) * depth * depth;
}

}  // namespace alloy::runtime
