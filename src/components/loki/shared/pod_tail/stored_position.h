// Stores how far the log of a container has been read.
#pragma once

#include <optional>

#include "components/loki/shared/pod_tail/pod_log_reader.h"
#include "components/shared/positions.h"

namespace alloy::loki {

// All runs of the container before this one have been read, or counted as gaps.
struct RunProgress {
  int64_t run = 0;        // The restart count of the current run.
  bool is_whole = false;  // That container's log was read to its end.

  bool operator==(const RunProgress&) const = default;
};

struct StoredPosition {
  PodLogPosition position;
  std::optional<RunProgress> progress = std::nullopt;  // Unset in earlier releases' data.
};

// Returns the container's stored position, even if it was stored under other labels.
std::optional<StoredPosition> find_position(const PositionsFile& positions, const PositionKey& key);
void store_position(PositionsFile& positions, const PositionKey& key, const StoredPosition& stored);

// Returns the key of the exact position, which stands beside the one that Grafana Alloy knows.
PositionKey exact_key(const PositionKey& key);
bool is_exact(const PositionKey& key);

}  // namespace alloy::loki
