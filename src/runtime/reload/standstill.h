// Updates several components of a chain in one step (a "standstill"), so that a batch passes all of
// them with their old settings, or all of them with their new settings.
//
// The load runs inside the strands of these components, while other threads wait at the doors of
// their receivers. The standstill ends as soon as the load suspends, for whatever reason. So the
// waiting threads only wait for running code, and never for work that needs one of these threads.
#pragma once

#include <vector>

#include "base/log.h"
#include "base/task.h"
#include "component/handover_gate.h"
#include "runtime/nodes/node.h"

namespace alloy::runtime {

// Both lists contain only built-in components.
struct Standstill {
  std::vector<NodePointer> changing;
  // These components send data to a changing component, and may change too. They are ordered from
  // upstream to downstream, so that no batch has to wait in the middle of the chain.
  std::vector<NodePointer> in_front;
};

// The caller continues without a standstill if the strands are never all idle at once. A warning is
// logged then, and also if a standstill ends early. `standstill` must live until this returns.
// The gate, which may be null, is closed throughout the standstill.
Task<> begin_standstill(const Standstill* standstill, HandoverGate* gate, Logger logger);
Task<> end_standstill();

// Tells whether this thread is in a standstill.
bool is_in_standstill();
// Tells whether this thread has paused the components for too long, so the load must yield.
bool is_standstill_overdue();
// Tells whether this thread is in a standstill that includes the strand.
bool is_in_standstill(const AnyExecutor& strand);

}  // namespace alloy::runtime
