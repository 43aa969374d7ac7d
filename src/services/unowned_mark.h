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

// Returns the beginning that the folders in all items of a foreach share, or nothing for a folder
// outside. While one item runs, the collection has come, so a missing one isn't merely late.
inline std::string_view foreach_prefix_of(std::string_view folder) {
  constexpr std::string_view item_mark = "/foreach_";
  const size_t item = folder.find(item_mark, folder.find("foreach."));
  return item == std::string_view::npos ? "" : folder.substr(0, item + item_mark.size());
}

}  // namespace alloy
