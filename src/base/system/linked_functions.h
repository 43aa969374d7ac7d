// Lists the functions that the portable build links statically and other builds load dynamically.
#pragma once

namespace alloy {

struct LinkedFunction {
  const char* file = nullptr;  // The shared library that normally has the function.
  const char* name = nullptr;
  void (*address)() = nullptr;
};

// packaging/portable/linking.py writes this table, which ends with an empty entry. In other builds
// it is undefined, and its address is null.
[[gnu::weak]] extern const LinkedFunction linked_functions[];

}  // namespace alloy
