// A component reports the measured cost of each of its targets in this form.
#pragma once

#include <cstdint>
#include <string>

namespace alloy::cluster {

struct TargetCost {
  uint64_t key = 0;  // The key by which the cluster shares it.
  std::string zone = {};
  std::string name = {};  // For people.
  uint64_t load = 0;  // Samples per minute; zero if that is unknown, as for a target that is down.
  bool is_pending = false;  // Its first measurement is yet to come.
  bool is_fixed = false;    // It belongs to a singleton, and no plan can move it.
};

}  // namespace alloy::cluster
