// The name of the file that a running program leaves in the folders that none of its components
// uses. A component that finds it at its first update has been missing from the configuration.
#pragma once

#include <string_view>

namespace alloy {

inline constexpr std::string_view unowned_mark = "unowned";

}  // namespace alloy
