// The profiles on their way to the endpoints of pyroscope.write: a queue on disk, and the clients
// that wait for a response.
//
// While nothing waits in the queue, profiles are sent directly. They only get into the queue if an
// endpoint fails or is slow.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/task.h"
#include "components/shared/outgoing/transport.h"
#include "components/shared/outgoing/write_behind.h"
#include "queue/log.h"
#include "signals/profile_batch.h"

namespace alloy::pyroscope::write {

class Outbox {
 public:
  static constexpr size_t requests_usual = 16;  // Parallel requests per endpoint without a backlog.

  Outbox(std::shared_ptr<queue::Log> log, Clock& clock,
         std::map<std::string, std::string> external_labels, AnyExecutor executor);

  // Thread-safe. On return, the profiles are on disk or being sent. Their acknowledgement waits
  // until they are safe or the endpoints have answered, and reports the endpoints' answer if that
  // comes soon. Fails if the profiles are too large for the queue.
  Result<> receive(const ProfileBatch& batch);
  // Tells whether the disk refuses data, and the memory that stands in for it is full.
  bool is_full() const;

  // Sets the names of the queue readers, one per endpoint, that send this outbox's profiles.
  void set_endpoints(std::vector<std::string> keys);
  // Notes that a reader has finished a record. `refusal` is null unless the endpoint refused it.
  void settle(const queue::Record& record, const outgoing::Answer* refusal);

  // Stores the profiles that are being sent directly in the queue.
  void seal() { log_->write_borrowed(); }
  // Until it is stopped, tells senders that have waited long enough that their profiles are safe.
  // Profiles are only sent directly while this runs.
  static Task<> run(std::shared_ptr<Outbox> self, StopToken stop);
  const std::shared_ptr<queue::Log>& log() const { return log_; }

 private:
  struct Waiting {
    DeliveryPointer delivery;
    std::shared_ptr<std::atomic<int>> refusal_status;
    size_t open = 0;  // Unanswered profiles, counted once per endpoint.
    SteadyTime until;
  };

  int64_t next_id() REQUIRES(mutex_);
  bool has_backlog() const REQUIRES(mutex_);
  static Task<> serve(std::shared_ptr<Outbox> self, Task<> write_behind, StopToken stop);
  bool release_overdue();

  const std::shared_ptr<queue::Log> log_;
  Clock& clock_;
  const std::map<std::string, std::string> external_labels_;
  const AnyExecutor executor_;
  const std::shared_ptr<outgoing::WriteBehind> write_behind_;
  Event somebody_waits_;
  mutable Mutex mutex_;
  std::vector<std::string> endpoints_ GUARDED_BY(mutex_);
  int64_t last_id_ GUARDED_BY(mutex_) = 0;
  // Set if a client's wait for delivery has timed out since the current backlog began.
  bool was_wait_in_vain_ GUARDED_BY(mutex_) = false;
  std::map<int64_t, Waiting> waiting_ GUARDED_BY(mutex_);  // The key is the id in the record.
};

}  // namespace alloy::pyroscope::write
