// Puts records into a queue so that the disk never sees them if the endpoints answer soon.
//
// While the senders keep up, the log only shares a record's memory, and its source waits and keeps
// the data. The record is written as soon as an endpoint fails or is slow, and the source goes on.
#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "component/handover_gate.h"
#include "queue/log.h"
#include "signals/delivery.h"

namespace alloy::outgoing {

// Keeps a delivery while the log has its record only in memory, and fails it if the log ends.
class KeptDelivery : public queue::RecordOwner {
 public:
  explicit KeptDelivery(DeliveryPointer delivery) : delivery_(std::move(delivery)) {}
  ~KeptDelivery() override {
    if (delivery_) delivery_->fail();
  }
  void done() override { delivery_.reset(); }

 private:
  DeliveryPointer delivery_;
};

// The class is thread-safe.
class WriteBehind {
 public:
  // How long the source of a record can wait for the endpoints.
  enum class Wait : unsigned char {
    not_at_all,
    briefly,  // The source's client is waiting for a response.
    longer,   // The source has stored the data itself, but has no room for everything.
  };
  struct Entry {
    queue::RecordInfo info;
    std::string head;  // The payload consists of the head followed by the body.
    std::span<const std::string_view> body;  // The body is only borrowed for the call.
    std::shared_ptr<std::string> memory;     // If set, owns the body, which then has one part.
    DeliveryPointer delivery;  // The delivery is kept until the record is written or sent.
    Wait wait = Wait::not_at_all;
  };

  WriteBehind(std::shared_ptr<queue::Log> log, Clock& clock, const HandoverGate* gate = nullptr)
      : log_(std::move(log)), clock_(clock), gate_(gate) {}

  // Sets how many records may be unwritten at a time.
  void set_limit(size_t records) { limit_ = records; }
  // Returns the record's sequence.
  uint64_t add(Entry entry);
  // Writes records to disk whose delivery takes too long. Records only bypass the disk between this
  // call and the request to stop.
  static Task<> run(std::shared_ptr<WriteBehind> self, StopToken stop);

 private:
  struct Unwritten {
    uint64_t sequence = 0;
    SteadyTime write_at;
    bool has_client = false;
  };
  // Records may outlive this object, and give their memory back under the log's lock.
  struct Spares {
    Mutex mutex;
    std::vector<std::unique_ptr<std::string>> buffers GUARDED_BY(mutex);
  };

  std::shared_ptr<std::string> copy(std::span<const std::string_view> body, size_t size);
  bool watch(uint64_t sequence, Wait wait);
  static Task<> write_slow_ones(std::shared_ptr<WriteBehind> self, StopToken stop);
  std::optional<SteadyTime> look();

  const std::shared_ptr<queue::Log> log_;
  Clock& clock_;
  const HandoverGate* const gate_;
  std::atomic<size_t> limit_ = 1;
  Event begun_;  // Wakes the idle task when a record is added.
  const std::shared_ptr<Spares> spares_ = std::make_shared<Spares>();
  Mutex mutex_;
  std::deque<Unwritten> unwritten_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;
  bool is_watched_ GUARDED_BY(mutex_) = false;
  SteadyTime busy_at_ GUARDED_BY(mutex_) = SteadyTime::min();
  // After a slow response, clients are answered as soon as their data is stored, for this long.
  Duration client_pause_ GUARDED_BY(mutex_) = 0s;
  SteadyTime clients_wait_from_ GUARDED_BY(mutex_) = SteadyTime::min();
};

}  // namespace alloy::outgoing
