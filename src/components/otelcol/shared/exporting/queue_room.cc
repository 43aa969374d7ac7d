#include "components/otelcol/shared/exporting/queue_room.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "components/otelcol/shared/exporting/queue_record.h"

namespace alloy::otelcol {
namespace {

// While the disk refuses writes, this many bytes are kept in memory. Further data is refused.
constexpr uint64_t queue_memory_bytes_max = uint64_t{32} << 20;
// A record keeps 4 MiB free for the identity of the telemetry's sender.
constexpr size_t telemetry_bytes_max = queue::record_payload_bytes_max - (size_t{4} << 20);

}  // namespace

// Each sender may have one record under way whatever memory says, and reads the next one ahead. So
// records have to be small enough for many senders.
std::optional<otlp::PieceLimits> cut_for_queue(const otlp::Batch& batch,
                                               const MemoryBudget* memory) {
  constexpr uint64_t whole_bytes_min = 2 << 20;
  const uint64_t bytes_max = std::max(
      bytes_of_share(memory, {.parts = 64, .bytes_max = queue_part_bytes_max}), whole_bytes_min);
  if (batch.encoded.size() <= bytes_max || batch.items < 2) return std::nullopt;
  return otlp::PieceLimits{.bytes = bytes_max / 2};
}

Result<> check_record_sizes(const otlp::Batch& batch, const MemoryBudget* memory) {
  if (batch.encoded.size() <= telemetry_bytes_max) return {};
  // A request that is first sorted by destination is cut in other places, so there is a margin.
  constexpr size_t piece_bytes_max = telemetry_bytes_max - queue_part_bytes_max / 2;
  size_t bytes = batch.encoded.size();
  if (const auto cut = cut_for_queue(batch, memory)) {
    otlp::for_each_piece(batch.signal, batch.encoded, *cut, [&](const otlp::Part& piece) {
      bytes = piece.encoded.size();
      return bytes <= piece_bytes_max;
    });
  }
  if (bytes <= piece_bytes_max) return {};
  return fail(fmt::format("an item of {} bytes is too large for the sending queue", bytes),
              ErrorKind::invalid);
}

queue::ReaderStats in_requests(queue::ReaderStats waiting) {
  waiting.records_pending += waiting.pending[record_joined_count];
  waiting.records_pending -=
      std::min(waiting.records_pending, waiting.pending[record_further_count]);
  return waiting;
}

uint64_t queue_size_of(const SendingQueueArguments& queue, const queue::ReaderStats& waiting) {
  const auto sizer = sizer_by_name(queue.sizer);
  return sizer == Sizer::items   ? waiting.pending[record_items_count]
         : sizer == Sizer::bytes ? waiting.pending[record_bytes_count]
                                 : waiting.records_pending;
}

Result<> check_size(const SendingQueueArguments& queue, const queue::ReaderStats& waiting,
                    const otlp::Batch& batch) {
  const uint64_t size =
      queue_size_of(queue, {.pending = {batch.items, batch.encoded.size()}, .records_pending = 1});
  if (waiting.records_pending == 0 ||
      std::cmp_less_equal(queue_size_of(queue, waiting) + size, queue.queue_size))
    return {};
  return fail("sending queue is full", ErrorKind::full);
}

Result<> check_memory(const queue::Log& log, size_t bytes) {
  const uint64_t unwritten = log.bytes_in_memory();
  if (unwritten == 0 || unwritten + bytes <= queue_memory_bytes_max) return {};
  return fail("the disk takes no more of the sending queue", ErrorKind::full);
}

}  // namespace alloy::otelcol
