// For tests: waits for what other threads do.
#pragma once

#include <functional>

namespace alloy {

// Waits in real time until the condition holds; false if it never does. The other threads then
// finish what they are in the middle of, so that a test may check more than the condition.
bool wait_until(const std::function<bool()>& condition);

}  // namespace alloy
