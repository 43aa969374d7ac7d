#include "components/loki/shared/stream_room.h"

#include <algorithm>

#include "components/shared/line_joiner.h"

namespace alloy::loki {
namespace {

// Unread bytes are copied into lines and batches, so they get only a small part of the limit.
constexpr uint64_t limit_per_unread_byte = 32;
constexpr uint64_t limit_per_turn = 16 << 20;
constexpr uint64_t turns_min = 2;
// A line that is in the log already ends much sooner. Other lines may stay open for a minute.
constexpr Duration stuck_after = 2s;
constexpr Duration look_interval = 10ms;

}  // namespace

StreamRoom::StreamRoom(const MemoryBudget* memory, Clock& clock, size_t unread_bytes_max)
    : limit_(memory != nullptr && memory->limit() > 0 ? memory->limit() : UINT64_MAX),
      unread_bytes_max_(unread_bytes_max),
      clock_(clock),
      free_turns_(std::max(limit_ / limit_per_turn, turns_min)) {}

StreamRoom::Seat::Seat(StreamRoom& room) : room_(room) { ++room_.seats_; }

StreamRoom::Seat::~Seat() {
  end_delivery();
  end_turn();
  --room_.seats_;
}

Task<bool> StreamRoom::Seat::admit(net::AnswerStream* stream, size_t open_bytes, StopToken stop) {
  end_delivery();
  const uint64_t share = room_.limit_ / limit_per_unread_byte / room_.seats_;
  stream->set_unread_max(std::clamp<uint64_t>(share, unread_bytes_min, room_.unread_bytes_max_));
  if (open_bytes <= joined_bytes_short) {
    end_turn();
    co_return true;
  }
  Clock& clock = room_.clock_;
  while (!take_turn()) {
    if (room_.delivering_turns_ == 0 && clock.steady() >= room_.last_turn_at_.load() + stuck_after)
      co_return false;
    if (co_await clock.sleep(look_interval, stop) != Wake::elapsed) break;
  }
  co_return true;
}

void StreamRoom::Seat::begin_delivery() {
  if (!has_turn_ || delivering_since_) return;
  delivering_since_ = room_.clock_.steady();
  ++room_.delivering_turns_;
}

void StreamRoom::Seat::end_delivery() {
  const auto since = std::exchange(delivering_since_, std::nullopt);
  if (!since) return;
  // After a long wait for the receivers, the line gets its time again.
  if (const SteadyTime now = room_.clock_.steady(); now - *since > stuck_after / 2)
    room_.last_turn_at_ = now;
  --room_.delivering_turns_;
}

bool StreamRoom::Seat::take_turn() {
  for (size_t free = room_.free_turns_; !has_turn_ && free > 0;) {
    room_.last_turn_at_ = room_.clock_.steady();
    has_turn_ = room_.free_turns_.compare_exchange_weak(free, free - 1);
  }
  return has_turn_;
}

void StreamRoom::Seat::end_turn() {
  if (std::exchange(has_turn_, false)) ++room_.free_turns_;
}

}  // namespace alloy::loki
