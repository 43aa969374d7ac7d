// Shows in the log and in the health of a component that folders or files can't be read.
#pragma once

#include <set>
#include <string>

#include "component/component.h"

namespace alloy::file_tail {

// Each is a sentence that names its path.
using Problems = std::set<std::string>;

// Not safe for several threads.
class FileHealth {
 public:
  // `component` outlives it.
  explicit FileHealth(const Options& component) : component_(component) {}

  // Takes all problems that there are now. The log gets those that are new.
  void report(Problems problems);

 private:
  const Options& component_;
  Problems reported_;
};

}  // namespace alloy::file_tail
