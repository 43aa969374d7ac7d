// The limits of a sending queue: its configured size, the disk, and the memory that stands in for a
// disk that refuses. Beyond them, senders are refused; acknowledged data doesn't make room.
#pragma once

#include <vector>

#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "queue/log.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// A larger request is stored in parts.
inline constexpr size_t queue_part_bytes_max = size_t{64} << 20;
// Returns these parts, or none if the request is stored as it is. Fails (invalid) if a part that
// can't be cut any further is too large for a record.
Result<std::vector<otlp::Part>> cut_for_queue(otlp::Signal signal, std::string_view encoded);

// Returns the size of what waits, in the unit of `queue_size`.
uint64_t queue_size_of(const SendingQueueArguments& queue, const queue::ReaderStats& waiting);
// Returns limits that a log never reaches.
queue::LogLimits limits_without_loss();

struct QueueLoad {
  queue::ReaderStats shortest;  // What waits for the output that is furthest ahead.
  uint64_t bytes_in_memory = 0;
  uint64_t disk_bytes_max = 0;

  // Fails (full) and names the limit. An empty queue takes a request of any size.
  Result<> check_room(const SendingQueueArguments& queue, const otlp::Batch& batch) const;
  // Returns limits at which the log drops only what other outputs are waiting for.
  queue::LogLimits limits_beside_shortest(const otlp::Batch& batch) const;
};

}  // namespace alloy::otelcol
