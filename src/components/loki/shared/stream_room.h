// Divides a part of the memory limit among the logs that a component follows through a server.
// There may be hundreds of them, each with a backlog of long lines.
#pragma once

#include <atomic>
#include <optional>

#include "base/clock.h"
#include "base/memory/memory_budget.h"
#include "net/http/client/answer_stream.h"

namespace alloy::loki {

// The class is thread-safe, and must outlive its seats. Without a memory limit, nobody waits.
class StreamRoom {
 public:
  // An answer may be ahead of its reader by this much until its seat allows more.
  static constexpr size_t unread_bytes_min = size_t{16} << 10;

  StreamRoom(const MemoryBudget* memory, Clock& clock, size_t unread_bytes_max = 1 << 20);

  // The place of one answer.
  class Seat {
   public:
    explicit Seat(StreamRoom& room);
    ~Seat();
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

    // Call it before each read. Long lines take turns, so it may wait. Returns false if the turns
    // are stuck, and the reader has to pass its `open_bytes` on as a piece.
    Task<bool> admit(net::AnswerStream* stream, size_t open_bytes, StopToken stop);
    // Call it after each read. A turn that waits for the receivers isn't stuck.
    void begin_delivery();

   private:
    bool take_turn();
    void end_turn();
    void end_delivery();

    StreamRoom& room_;
    bool has_turn_ = false;
    std::optional<SteadyTime> delivering_since_;
  };

 private:
  const uint64_t limit_;
  const size_t unread_bytes_max_;
  Clock& clock_;
  std::atomic<size_t> seats_ = 0;
  std::atomic<size_t> free_turns_;
  std::atomic<size_t> delivering_turns_ = 0;
  std::atomic<SteadyTime> last_turn_at_;  // When a turn last began.
};

}  // namespace alloy::loki
