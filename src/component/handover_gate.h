// Keeps queues from handing data to the next components while one of those gets new arguments.
//
// During a handover, two queues have the same record. If a route changed then, both would keep it
// for the former destination, which would get it twice.
#pragma once

#include <memory>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/task.h"

namespace alloy {

// This is a thread-safe service.
class HandoverGate {
 public:
  using Pass = std::shared_ptr<const void>;
  using Closure = std::shared_ptr<const void>;

  // Returns null while the gate is closed. A queue holds the result until its handover is recorded.
  Pass enter() const;
  // While the gate is closed, a queue stores incoming data without waiting for its backend.
  bool is_closed() const;
  // Waits up to 2 s for the handovers that are under way. The gate is closed while a result lives.
  Task<Closure> close();

 private:
  bool has_to_wait() const;

  mutable Mutex mutex_;
  Pass pass_ GUARDED_BY(mutex_) = std::make_shared<char>();
  std::weak_ptr<const void> closure_ GUARDED_BY(mutex_);
  // Each closing of the gate issues a new permit, so a stuck handover delays only one closing.
  std::weak_ptr<const void> former_pass_ GUARDED_BY(mutex_);
  SteadyTime waits_until_ GUARDED_BY(mutex_);
};

}  // namespace alloy
