// A component reports the measured cost of each of its targets in this form.
#pragma once

#include <cstdint>
#include <string>

namespace alloy::cluster {

struct TargetCost {
  uint64_t key = 0;  // The key by which the cluster assigns the target.
  std::string zone = {};
  std::string name = {};  // The target's name, for display.
  uint64_t load = 0;  // Samples per minute; zero if that is unknown, as for a target that is down.
  bool is_pending = false;  // The target hasn't been measured yet.
  bool is_fixed = false;    // The target belongs to a singleton, so no plan can move it.
};

}  // namespace alloy::cluster
