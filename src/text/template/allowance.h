// Limits for untrusted templates, such as those of the stage tester.
#pragma once

#include <cstddef>
#include <string>

namespace alloy::go_template {

// A work limit that template executions share. Under it, they can only call functions that use
// nothing but their arguments, the time and random numbers.
struct Allowance {
  size_t steps = 0;     // A step is one operation, or 256 bytes that are read or written.
  std::string refusal;  // Says why an execution was ended, if one was.
};

}  // namespace alloy::go_template
