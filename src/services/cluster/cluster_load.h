// Lets components say what their targets cost, so that a cluster can share them by load. Find it
// with Cluster::load().
#pragma once

#include <vector>

#include "cluster/target_cost.h"
#include "services/cluster/cluster.h"

namespace alloy {

struct ClusterLoadState;

class ClusterLoad {
 public:
  // Appends the targets that the component works on. It is called every few seconds, from any
  // thread.
  using Measure =
      std::function<void(const ClusterView& view, std::vector<cluster::TargetCost>& costs)>;

  virtual ~ClusterLoad() = default;
  [[nodiscard]] virtual Cluster::Subscription add_measure(Measure measure) = 0;
  // Returns the state of load sharing (cluster_load_state.h). Thread-safe.
  virtual ClusterLoadState state() const = 0;
};

// Converts samples per interval into a load. It is never zero, which stands for "unknown".
inline uint64_t load_of_samples(double samples, Duration interval) {
  return 1 + static_cast<uint64_t>(samples * (1.0min / std::max<Duration>(interval, 1ms)));
}

// Logs and profiles are measured in bytes. About 200 of them take as much CPU time as a sample.
inline uint64_t load_of_bytes(uint64_t bytes, Duration interval) {
  constexpr double bytes_per_sample = 200;
  return load_of_samples(static_cast<double>(bytes) / bytes_per_sample, interval);
}

}  // namespace alloy
