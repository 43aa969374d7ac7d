// Decides when a connection may go on reading. Thousands of connections share one memory limit, and
// what they have read is only freed by receivers that need memory themselves. So connections stop
// early, and their data stays in the system's buffers and with its senders.
#pragma once

#include <atomic>
#include <cstddef>

#include "components/shared/incoming/admission.h"

namespace alloy::incoming {

// The connections of one server share a gate, which is thread-safe. Without a limit, none waits.
class StreamGate {
 public:
  explicit StreamGate(Admission& admission) : admission_(admission) {}

  // Reports to the gate how many bytes one connection holds in memory.
  class Holding {
   public:
    explicit Holding(StreamGate& gate) : gate_(gate) {}
    ~Holding() { set({}); }
    Holding(const Holding&) = delete;
    Holding& operator=(const Holding&) = delete;

    struct Bytes {
      size_t in_hand = 0;     // Bytes that are being passed on.
      size_t unfinished = 0;  // Bytes that wait for the rest of their record.
    };
    void set(Bytes bytes);
    // After a stop request, the call only waits for other connections, which end soon.
    Task<> wait_for_room(StopToken stop) const;
    // Tells whether other connections may have to wait until this one's record has ended.
    bool is_in_the_way() const { return bytes_.unfinished > 0 && gate_.has_many_unfinished(); }

   private:
    StreamGate& gate_;
    Bytes bytes_;
  };

 private:
  bool has_many_unfinished() const;

  Admission& admission_;
  std::atomic<size_t> in_hand_bytes_ = 0;
  std::atomic<size_t> unfinished_bytes_ = 0;
};

}  // namespace alloy::incoming
