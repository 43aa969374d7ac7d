// Limits for untrusted templates, such as those of the stage tester.
#pragma once

#include <cstddef>
#include <string>

namespace alloy::go_template {

// Executions with an allowance share it, and can only call functions that compute with nothing but
// their arguments, the time and chance.
struct Allowance {
  size_t steps = 0;     // A step is one operation, or 256 bytes that are read or written.
  std::string refusal;  // Says why an execution was ended, if one was.
};

}  // namespace alloy::go_template
