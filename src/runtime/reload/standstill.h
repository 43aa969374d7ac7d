// Changes several components of a chain in one step, so that a batch passes all of them as they
// were, or all of them as they will be.
//
// The load goes on inside the strands of these components, while other threads wait at their doors.
// It ends the standstill by suspending, for whatever reason. So those threads only ever wait for
// code that is running, and never for work that would need one of them.
#pragma once

#include <vector>

#include "base/log.h"
#include "base/task.h"
#include "runtime/nodes/node.h"

namespace alloy::runtime {

// Both lists have built-in components.
struct Standstill {
  std::vector<NodePointer> changing;
  // These lead to a changing one, and may change too. Each comes before those that it leads to, so
  // that no batch has to wait in the middle of its way.
  std::vector<NodePointer> in_front;
};

// The caller goes on without a standstill if the strands are never free together. That logs a
// warning, as does one that ends early. `standstill` has to live until this returns.
Task<> begin_standstill(const Standstill* standstill, Logger logger);
Task<> end_standstill();

// Tells whether this thread is in a standstill.
bool is_in_standstill();
// Tells whether this thread is in a standstill that includes the strand.
bool is_in_standstill(const AnyExecutor& strand);

}  // namespace alloy::runtime
