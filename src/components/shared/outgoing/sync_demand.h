// Tells queues in the middle of a pipeline that the user wants data to survive a loss of power.
// They answer the clients in place of the queue for which the user has asked for that.
#pragma once

#include <atomic>

namespace alloy::outgoing {

// A service. Thread-safe.
class SyncDemand {
 public:
  // Each component with such a setting adds itself once, and removes itself again.
  void add() { ++components_; }
  void remove() { --components_; }
  bool exists() const { return components_ > 0; }

 private:
  std::atomic<int> components_ = 0;
};

}  // namespace alloy::outgoing
