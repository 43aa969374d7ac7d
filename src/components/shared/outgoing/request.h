// A record on its way to an endpoint, from the moment that a sender has read it.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "queue/reader.h"

namespace alloy::outgoing {

// One of the queues that a sender reads. Guarded by the sender's mutex.
struct SentQueue {
  std::shared_ptr<queue::Log> log;
  std::shared_ptr<queue::Reader> reader;  // Null until it is read.
  size_t requests = 0;                    // Those that aren't settled.
  std::array<queue::Counts, queue::drop_reasons> counted_drops = {};
};

// While it waits, it belongs to RequestOrder; from then on, to the task that sends it.
class Request {
 public:
  enum class State : unsigned char {
    waiting,    // For the requests before it, and then for a slot.
    sending,    // An attempt is under way.
    pausing,    // Between two attempts, in its slot.
    set_aside,  // Between two attempts, while others use its slot.
    settled,    // Delivered or given up, and counted.
  };

  State state() const { return state_; }
  bool has_slot() const { return state_ == State::sending || state_ == State::pausing; }
  void become(State next) {
    ASSERT(state_ != State::settled && next != State::waiting);
    ASSERT(next == State::sending || has_slot());
    state_ = next;
  }
  // Frees the payload, unless the queue doesn't have it in this form. It is read again.
  void unload() {
    if (!source || is_halved) return;
    std::string().swap(record.payload);  // An assignment would keep the buffer.
    record.shared = {};
    record.memory.reset();
    is_loaded = false;
  }

  std::shared_ptr<SentQueue> source;  // Null if it is in no queue.
  std::shared_ptr<queue::Reader> reader;
  queue::Record record;  // The part that is sent next, if it was halved.
  std::deque<queue::Record> later_parts;
  bool is_halved = false;
  bool is_loaded = true;
  std::string tenant;
  bool is_ordered = false;
  std::vector<uint64_t> order_keys;  // See SendObserver::order_keys().
  bool is_in_line = false;           // Later requests may have to wait for it.
  bool is_repeated = false;          // It has failed after later ones were let through.
  std::shared_ptr<void> progress;    // See Transport::Attempt.

 private:
  friend class RequestOrder;
  bool is_read_ahead_ = false;       // It waits in the line of a tenant that isn't limited.
  size_t awaited_ = 0;               // The number of things that it waits for in its line.
  std::vector<Request*> followers_;  // Those that wait for it; their line owns them.
  State state_ = State::waiting;
};
using RequestPointer = std::shared_ptr<Request>;

}  // namespace alloy::outgoing
