// The limits of a sending queue that only OTLP has: its configured size, the memory used while the
// disk refuses writes, and the size of a record. Data beyond them is refused.
#pragma once

#include <optional>

#include "base/memory/memory_budget.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "queue/log.h"
#include "signals/otlp/pieces.h"

namespace alloy::otelcol {

// A larger request is stored in parts.
inline constexpr size_t queue_part_bytes_max = size_t{64} << 20;
// Returns how the request is cut, or nothing if it is stored as it is. `memory` may be null.
std::optional<otlp::PieceLimits> cut_for_queue(const otlp::Batch& batch,
                                               const MemoryBudget* memory);
// Fails (invalid) if a part that can't be cut any further is too large for a record.
Result<> check_record_sizes(const otlp::Batch& batch, const MemoryBudget* memory);

// Returns the statistics with the number of requests in place of the number of records.
queue::ReaderStats in_requests(queue::ReaderStats waiting);
// Returns the size of the queued data, in the unit of `queue_size`.
uint64_t queue_size_of(const SendingQueueArguments& queue, const queue::ReaderStats& waiting);

// These checks fail with kind `full` and name the limit. An empty queue takes any request.
Result<> check_size(const SendingQueueArguments& queue, const queue::ReaderStats& waiting,
                    const otlp::Batch& batch);
Result<> check_memory(const queue::Log& log, size_t bytes);

}  // namespace alloy::otelcol
