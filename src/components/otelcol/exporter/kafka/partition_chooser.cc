#include "components/otelcol/exporter/kafka/partition_chooser.h"

#include <algorithm>

namespace alloy::otelcol::exporter_kafka {

int32_t PartitionChooser::choose(std::string_view topic, int32_t partitions) {
  const MutexLock lock(mutex_);
  auto found = topics_.find(topic);
  if (found == topics_.end()) found = topics_.emplace(std::string(topic), Topic()).first;
  Topic& state = found->second;
  if (state.under_way.size() < static_cast<size_t>(partitions)) {
    state.under_way.resize(static_cast<size_t>(partitions));
  }
  int32_t chosen = state.next % partitions;
  if (way_ == Way::least_backup) {
    const auto begin = state.under_way.begin();
    chosen = static_cast<int32_t>(std::min_element(begin, begin + partitions) - begin);
  }
  state.next = (chosen + 1) % partitions;
  ++state.under_way[static_cast<size_t>(chosen)];
  return chosen;
}

void PartitionChooser::release(std::string_view topic, int32_t partition) {
  const MutexLock lock(mutex_);
  const auto found = topics_.find(topic);
  if (found == topics_.end() || partition < 0) return;
  std::vector<int64_t>& under_way = found->second.under_way;
  if (static_cast<size_t>(partition) < under_way.size()) {
    --under_way[static_cast<size_t>(partition)];
  }
}

}  // namespace alloy::otelcol::exporter_kafka
