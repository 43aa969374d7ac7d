// The kinds of metrics that can be turned on and off.
#pragma once

#include <bitset>
#include <string>
#include <vector>

#include "base/error.h"

namespace alloy::prometheus::exporter_cadvisor {

enum class Kind : uint8_t {
  advanced_tcp,
  application,
  cpu,
  cpu_load,
  cpu_topology,
  cpuset,
  disk,
  disk_io,
  huge_pages,
  memory,
  numa,
  network,
  out_of_memory,
  per_cpu,
  perf_events,
  pressure,
  process,
  referenced_memory,
  resource_control,
  scheduler,
  tcp,
  udp,
  count_,
};

class MetricSet {
 public:
  // If both lists are empty, the result is Grafana Alloy's default set.
  static Result<MetricSet> choose(const std::vector<std::string>& enabled,
                                  const std::vector<std::string>& disabled);

  bool has(Kind kind) const { return kinds_[static_cast<size_t>(kind)]; }

 private:
  std::bitset<static_cast<size_t>(Kind::count_)> kinds_;
};

}  // namespace alloy::prometheus::exporter_cadvisor
