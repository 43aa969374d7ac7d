// A record on its way to an endpoint, from the moment that a sender has read it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/shared/outgoing/retries.h"
#include "queue/reader.h"

namespace alloy {
class CrashNote;
}

namespace alloy::outgoing {

// One of the logs that a sender reads. The sender's mutex guards the fields.
struct SentQueue {
  std::shared_ptr<queue::Log> log;
  std::shared_ptr<queue::Reader> reader;  // The reader is null until the sender opens it.
  size_t requests = 0;  // The number of requests read from this log that aren't settled.
  std::array<queue::Counts, queue::drop_reasons> counted_drops = {};
};

// The Schedule owns a waiting request. During an attempt, only the sending task uses the request.
class Request {
 public:
  // Frees the payload if it can be read from the log again unchanged.
  void unload() {
    if (!source || is_changed) return;
    std::string().swap(record.payload);  // Frees the buffer, unlike an assignment.
    record.shared = {};
    record.memory.reset();
    is_loaded = false;
  }

  uint64_t number = 0;                // Older requests have lower numbers.
  std::shared_ptr<SentQueue> source;  // The source is null if the request is in no log.
  std::shared_ptr<queue::Reader> reader;
  queue::Record record;  // If the request was halved, this is the part to send next.
  std::vector<queue::Record> later_parts;  // The parts are stored in reverse order of sending.
  bool is_changed = false;  // The record was halved, or the transport has rewritten it.
  bool is_loaded = true;
  queue::Counts counts = {};  // The item counts of the whole request, before any halving.
  // The note is null if crashes aren't tracked for this request.
  std::shared_ptr<const CrashNote> note;
  std::string tenant;
  bool is_ordered = false;
  std::vector<uint64_t> order_keys;  // Requests with a common key stay in order.
  bool is_in_order = false;          // Later requests may have to wait for this request.

  // The following fields describe the part that is being sent.
  Retries retries;
  uint64_t attempts = 0;
  int limits = 0;  // The number of consecutive rate-limit responses.
  // The endpoint answered an empty request just before the last attempt.
  bool is_endpoint_up = false;
  std::shared_ptr<void> progress;  // The transport's state between attempts.

 private:
  friend class RequestOrder;
  friend class Schedule;
  size_t awaited_ = 0;  // The number of requests or groups that must finish before this request.
  std::vector<Request*> followers_;  // These requests wait for this one. RequestOrder owns them.
  SteadyTime retry_at_;
  uint64_t deliveries_seen_ = 0;  // The tenant's delivery count at this request's last failure.
  bool is_pause_binding_ = false;
  bool is_probe_ = false;
  bool may_be_overtaken_ = false;  // See Schedule::may_be_overtaken().
};
using RequestPointer = std::shared_ptr<Request>;

}  // namespace alloy::outgoing
