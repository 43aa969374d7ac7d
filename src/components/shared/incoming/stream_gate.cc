#include "components/shared/incoming/stream_gate.h"

namespace alloy::incoming {
namespace {

// Short lines take up to 32 times their size when they are parsed.
constexpr uint64_t in_hand_fraction = 128;
constexpr uint64_t unfinished_fraction = 8;
// A connection with more bytes of an unfinished record keeps reading, as its end frees memory.
constexpr size_t begun_bytes_min = 8 << 10;
// A longer unfinished record gets a memory reservation of its own.
constexpr size_t begun_bytes_max = 128 << 10;
constexpr Duration look_interval = 100ms;

}  // namespace

void StreamGate::Holding::set(Bytes bytes) {
  if (bytes.unfinished < begun_bytes_min || bytes.unfinished > begun_bytes_max)
    bytes.unfinished = 0;
  // A negative difference wraps around, so the unsigned sums still come out right.
  gate_.in_hand_bytes_ += bytes.in_hand - bytes_.in_hand;
  gate_.unfinished_bytes_ += bytes.unfinished - bytes_.unfinished;
  bytes_ = bytes;
}

bool StreamGate::has_many_unfinished() const {
  const MemoryBudget* const memory = admission_.memory();
  return memory != nullptr && unfinished_bytes_ > memory->limit() / unfinished_fraction;
}

Task<> StreamGate::Holding::wait_for_room(StopToken stop) const {
  MemoryBudget* const memory = gate_.admission_.memory();
  while (memory != nullptr && memory->room() <= memory->limit() / 2) {
    const bool waits_for_ends = bytes_.unfinished == 0 && gate_.has_many_unfinished();
    if (!stop.stop_requested() && (waits_for_ends || gate_.admission_.holds_streams_back())) {
      co_await gate_.admission_.wait_for_memory(stop);
    } else if (waits_for_ends || gate_.in_hand_bytes_ > memory->limit() / in_hand_fraction) {
      co_await sleep_for(look_interval, {});
    } else {
      break;
    }
  }
}

}  // namespace alloy::incoming
