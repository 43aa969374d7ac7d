// Divides a part of the memory limit among the logs that a component follows through a server.
// There may be hundreds of them, each with a backlog. Those that find no room stop reading, and
// their lines stay with the server.
#pragma once

#include <list>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "net/http/client/answer_stream.h"

namespace alloy::loki {

// The class is thread-safe, and must outlive its seats. Without a memory limit, nobody waits.
class StreamRoom {
 public:
  // Returns the stream for one container's log. It has the smallest buffers until its Seat, a share
  // of the memory, allows more.
  static std::shared_ptr<net::AnswerStream> make_stream();

  StreamRoom(const MemoryBudget* memory, Clock& clock, size_t unread_bytes_max = 1 << 20);

  // One log response's share of the memory for buffers.
  class Seat {
   public:
    Seat(StreamRoom& room, net::AnswerStream& stream);
    ~Seat();
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

    // Waits until there is room for the bytes that have arrived.
    Task<> admit(size_t bytes, StopToken stop);
    // Call this after the bytes were passed on, except for the `open_bytes` of unfinished lines.
    // Returns false if the reader has to pass those on as a partial line.
    [[nodiscard]] bool keep(size_t open_bytes);
    // Extends a line's deadline if the reader has just waited for memory, and couldn't read the
    // rest.
    SteadyTime postpone(SteadyTime due) const { return std::max(due, patient_until_); }

   private:
    bool may_read() REQUIRES(room_.mutex_);
    void release(size_t open_bytes) REQUIRES(room_.mutex_);

    StreamRoom& room_;
    net::AnswerStream& stream_;
    Event is_first_;
    size_t in_hand_bytes_ = 0;
    size_t open_bytes_ = 0;
    bool has_turn_ = false;
    bool has_passed_turns_ = false;  // The reader has read although it got no turn.
    SteadyTime admitted_at_;
    SteadyTime patient_until_ = SteadyTime::min();
  };

 private:
  size_t unread_bytes_per_seat() const REQUIRES(mutex_);

  // This limit applies separately to unread bytes, bytes being delivered and unfinished lines.
  const uint64_t share_bytes_;
  const size_t unread_bytes_max_;
  Clock& clock_;
  Mutex mutex_;
  std::list<Seat*> waiting_ GUARDED_BY(mutex_);
  size_t seats_ GUARDED_BY(mutex_) = 0;
  size_t in_hand_bytes_ GUARDED_BY(mutex_) = 0;
  size_t open_bytes_ GUARDED_BY(mutex_) = 0;
  // While unfinished lines fill their memory share, a reader needs a turn until its line has ended.
  size_t free_turns_ GUARDED_BY(mutex_);
  size_t delivering_turns_ GUARDED_BY(mutex_) = 0;
  SteadyTime last_turn_at_ GUARDED_BY(mutex_);  // When a reader last got its turn.
};

}  // namespace alloy::loki
