#include "components/loki/shared/stream_room.h"

#include <algorithm>

#include "components/shared/line_joiner.h"

namespace alloy::loki {
namespace {

// Bytes are copied into lines and batches, so they get only a small part of the limit.
constexpr uint64_t limit_per_byte = 32;
constexpr uint64_t limit_per_turn = 16 << 20;
constexpr uint64_t turns_min = 2;
constexpr size_t unread_bytes_min = size_t{8} << 10;
// Nearly every read ends within a line, so only longer unfinished lines are counted.
constexpr size_t counted_open_bytes_min = 16 << 10;
// A finished log line arrives much sooner than this. An unfinished one may take a minute.
constexpr Duration stuck_after = 2s;
constexpr Duration look_interval = 100ms;

uint64_t limit_of(const MemoryBudget* memory) {
  return memory != nullptr && memory->limit() > 0 ? memory->limit() : UINT64_MAX;
}

}  // namespace

StreamRoom::StreamRoom(const MemoryBudget* memory, Clock& clock, size_t unread_bytes_max)
    : share_bytes_(limit_of(memory) / limit_per_byte),
      unread_bytes_max_(unread_bytes_max),
      clock_(clock),
      free_turns_(std::max(limit_of(memory) / limit_per_turn, turns_min)) {}

std::shared_ptr<net::AnswerStream> StreamRoom::make_stream() {
  return std::make_shared<net::AnswerStream>(unread_bytes_min, net::Throttle::Bodies::hundreds);
}

size_t StreamRoom::unread_bytes_per_seat() const {
  return std::clamp<uint64_t>(share_bytes_ / seats_, unread_bytes_min, unread_bytes_max_);
}

StreamRoom::Seat::Seat(StreamRoom& room, net::AnswerStream& stream) : room_(room), stream_(stream) {
  const MutexLock lock(room_.mutex_);
  ++room_.seats_;
}

StreamRoom::Seat::~Seat() {
  const MutexLock lock(room_.mutex_);
  release(0);
  --room_.seats_;
}

Task<> StreamRoom::Seat::admit(size_t bytes, StopToken stop) {
  for (bool is_queued = false; bytes > 0; is_queued = true) {
    Duration pause = Duration::max();
    {
      const MutexLock lock(room_.mutex_);
      std::list<Seat*>& waiting = room_.waiting_;
      if (!is_queued) waiting.push_back(this);
      // A stream allowed to finish its open line skips the queue, as those ahead may wait for that.
      if (has_turn_ || stop.stop_requested() || (waiting.front() == this && may_read())) {
        waiting.erase(std::ranges::find(waiting, this));
        if (!waiting.empty()) waiting.front()->is_first_.notify();
        room_.delivering_turns_ += has_turn_ && in_hand_bytes_ == 0;
        // More bytes may have arrived during the wait.
        if (is_queued) bytes = std::max(bytes, room_.unread_bytes_per_seat());
        room_.in_hand_bytes_ += bytes;
        in_hand_bytes_ += bytes;
        admitted_at_ = room_.clock_.steady();
        if (is_queued) patient_until_ = admitted_at_ + stuck_after;
        co_return;
      }
      if (waiting.front() == this) pause = look_interval;
    }
    co_await is_first_.wait(stop, pause);
  }
}

bool StreamRoom::Seat::may_read() {
  if (room_.in_hand_bytes_ >= room_.share_bytes_) return false;
  if (room_.open_bytes_ < room_.share_bytes_) return true;
  const SteadyTime now = room_.clock_.steady();
  if (room_.free_turns_ > 0) {
    --room_.free_turns_;
    room_.last_turn_at_ = now;
    return has_turn_ = true;
  }
  // A reader that only waits for the next components doesn't count as stuck.
  has_passed_turns_ = room_.delivering_turns_ == 0 && now >= room_.last_turn_at_ + stuck_after;
  return has_passed_turns_;
}

bool StreamRoom::Seat::keep(size_t open_bytes) {
  const bool is_cut = std::exchange(has_passed_turns_, false) && open_bytes > joined_bytes_short;
  const MutexLock lock(room_.mutex_);
  release(is_cut || open_bytes < counted_open_bytes_min ? 0 : open_bytes);
  stream_.set_unread_max(room_.unread_bytes_per_seat());
  return !is_cut;
}

void StreamRoom::Seat::release(size_t open_bytes) {
  if (has_turn_ && in_hand_bytes_ > 0) {
    --room_.delivering_turns_;
    // After a long wait for the receivers, the timeout for an unfinished line restarts.
    if (const SteadyTime now = room_.clock_.steady(); now - admitted_at_ > stuck_after / 2)
      room_.last_turn_at_ = now;
  }
  if (open_bytes == 0 || open_bytes < open_bytes_)
    room_.free_turns_ += std::exchange(has_turn_, false);
  room_.in_hand_bytes_ -= std::exchange(in_hand_bytes_, 0);
  room_.open_bytes_ += open_bytes - std::exchange(open_bytes_, open_bytes);
  if (!room_.waiting_.empty()) room_.waiting_.front()->is_first_.notify();
}

}  // namespace alloy::loki
