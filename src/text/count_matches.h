// Tells how much replacing or splitting a text will make, so that it can be charged first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace alloy {

// An empty `part` matches before and after each byte. A negative `count_max` means no limit.
inline size_t count_matches(std::string_view text, std::string_view part, int64_t count_max = -1) {
  size_t count = part.empty() ? text.size() + 1 : 0;
  for (size_t at = 0; !part.empty() && (at = text.find(part, at)) != std::string_view::npos;
       at += part.size())
    ++count;
  return std::min(count, static_cast<size_t>(count_max));
}

}  // namespace alloy
