// The name of the file that a running program leaves in the folders that none of its components
// uses. A component that finds it at its first update has been missing from the configuration.
#pragma once

#include <string_view>

namespace alloy {

inline constexpr std::string_view unowned_mark = "unowned";
// The file has this content if a component in a module is known to be removed.
inline constexpr std::string_view removal_note = "removed\n";

// These modules may load long after the start, so their folders must be kept for them.
inline bool is_late_module(std::string_view name) {
  return name == "remotecfg" || name.starts_with("foreach_");
}

}  // namespace alloy
