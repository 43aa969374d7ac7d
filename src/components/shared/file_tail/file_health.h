// Shows in the log and in the health of a component that folders or files can't be read.
#pragma once

#include <set>
#include <string>

#include "component/component.h"

namespace alloy::file_tail {

// Each problem is a sentence that names its path.
using Problems = std::set<std::string>;

// The class is not thread-safe.
class FileHealth {
 public:
  // `component` must outlive this object.
  explicit FileHealth(const Options& component) : component_(component) {}

  // Replaces the set of current problems, and logs the new ones.
  void report(Problems problems);

 private:
  const Options& component_;
  Problems reported_;
};

}  // namespace alloy::file_tail
