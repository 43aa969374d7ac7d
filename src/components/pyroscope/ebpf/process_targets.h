// Finds the target of a process by its id, or by the container in its control group.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "signals/targets.h"

namespace alloy::pyroscope::ebpf {

// Returns the container id (64 hexadecimal digits) in the text of /proc/pid/cgroup, or an empty
// text.
std::string_view container_of(std::string_view cgroup);

class ProcessTargets {
 public:
  ProcessTargets() = default;
  // Without `targets_only`, processes that match no target are profiled without labels.
  ProcessTargets(const TargetList& targets, bool targets_only);

  // The labels of the process's profiles; null if it isn't profiled. Blocks.
  const LabelSet* find(int pid) const;
  size_t size() const { return by_process_.size() + by_container_.size(); }

 private:
  std::map<int, LabelSet> by_process_;
  std::map<std::string, LabelSet, std::less<>> by_container_;
  LabelSet others_;
  bool targets_only_ = true;
};

}  // namespace alloy::pyroscope::ebpf
