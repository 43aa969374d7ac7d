// Simplifies a path by its text alone, like Go's path.Clean.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// The shortest path that means the same: without ".", "..", and slashes that say nothing.
std::string shortest_path(std::string_view path);

}  // namespace alloy
