// The durable sender of all signals: sends the records in an endpoint's logs, and only lets go of
// one when the endpoint has answered.
//
// It reads the logs and makes the attempts. The Schedule decides which request goes next and when,
// Concurrency how many may be under way, and EndpointHealth tells whether the endpoint works.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/memory/large_work_turn.h"
#include "base/mutex.h"
#include "component/handover_gate.h"
#include "components/shared/outgoing/concurrency.h"
#include "components/shared/outgoing/endpoint_health.h"
#include "components/shared/outgoing/grace_period.h"
#include "components/shared/outgoing/schedule.h"

namespace alloy::outgoing {

// The class is thread-safe.
class Sender final {
 public:
  struct Options {
    Clock& clock;
    Logger logger;
    AnyExecutor executor;
    // The pointers and callbacks below may be null.
    std::shared_ptr<Outages> outages = nullptr;
    const GracePeriod* grace = nullptr;
    MemoryBudget* memory = nullptr;
    // Is called when the reader has sent all of a log that takes no more records.
    std::function<void(const std::shared_ptr<queue::Log>&, const std::string& key)> finish =
        nullptr;
    // Receives each stored record that is given up, before the log deletes it.
    std::function<void(const queue::Record&, const Answer&, const Transport&,
                       const std::string& key)>
        set_aside = nullptr;
    std::string crash_folder = {};  // See CrashNote. If the path is empty, crashes aren't tracked.
    std::string component_id = {};
    cost::Meter* cost = nullptr;
    const HandoverGate* gate = nullptr;  // Set if the endpoint is another component.
  };
  static constexpr Duration drain_time_default = 5s;

  // `key` is the name of the sender's readers in the logs.
  Sender(Options options, std::string key);

  // Sets the transport; the first call precedes run(). Requests in backoff are retried at once.
  void set_destination(std::shared_ptr<const Transport> destination);
  // Sets the logs to send, the oldest first. Only the last one still gets new records.
  void set_queues(const std::vector<std::shared_ptr<queue::Log>>& queues);
  // Pauses sending from the logs until set_queues(), since their data may be for another endpoint.
  void hold();
  // Requests appended after `horizon` wait, except while the sender drains. See BacklogOrder.
  void set_horizon(TenantTimes horizon);
  bool is_at_horizon() const;
  Backlogs backlogs() const;
  // Sends a request without data.
  Task<Answer> probe(std::string tenant, StopToken stop) const;
  // Tells the sender that its cursors in the queue were renamed to `key`.
  void set_key(std::string key);
  // Sends a record at once, without queueing it on disk. It is refused if run() ends first.
  void send_unqueued(queue::Record record);

  // Sends until asked to stop. What is left then stays in the logs.
  static Task<> run(std::shared_ptr<Sender> self, StopToken stop);
  // Waits for at most `time` while the endpoint accepts the remaining data, or throughout the grace
  // period even if it fails. It logs how much is left. Call it before asking run() to stop.
  static Task<> drain(std::shared_ptr<Sender> self, Duration time);
  // Stops a sender whose endpoint was removed. It first awaits the answers for records in no log,
  // since a cancelled one may have arrived and its source would resend it to the next tenant.
  // Unless the sender is held, it also sends from its logs while the endpoint accepts the data.
  static Task<> retire(std::shared_ptr<Sender> self, StopSource run);
  bool has_unqueued() const;

  size_t requests_allowed() const;
  // See Concurrency::answer_time().
  std::optional<Duration> answer_time() const;
  size_t requests_under_way() const;
  // Returns the amount of data that waits in the sender's logs or is in flight from them.
  queue::ReaderStats queued() const;
  // Returns queued() plus the records that are in no log.
  queue::ReaderStats stats() const;
  // Returns the backlog of the tenants that are held up, or zero if `tenant` is among them.
  queue::ReaderStats held_up_beside(const std::string& tenant) const;
  uint64_t records_pending() const { return stats().records_pending; }
  // Tells whether data has waited for some seconds and the endpoint has taken nothing.
  bool is_stalled() const { return health_.is_stalled(); }
  // Tells whether a request from the queue is waiting for a retry.
  bool is_failing() const;
  // Tells whether the tenant is down and has a request whose retry would detect the recovery.
  bool is_retrying(const std::string& tenant) const;

 private:
  using QueuePointer = std::shared_ptr<SentQueue>;
  // The bytes that a request counts towards the in-flight limit, and reserves in the memory budget.
  struct Room {
    size_t bytes = 0;
    size_t reserved = 0;
  };

  std::shared_ptr<const Transport> transport() const;
  Task<> dispatch(StopToken stop);
  SteadyTime start_ready(const StopToken& stop);
  std::optional<Room> find_room(const Request& request) REQUIRES(mutex_);
  SteadyTime look_after_health();
  Task<> wake_at(SteadyTime time, StopToken stop);
  Result<bool> read_next();
  Result<bool> read_from(const QueuePointer& source);
  bool place_next();
  void count_drops();
  void finish_if_sent(const QueuePointer& source);
  bool is_drained();
  void end_run();

  // The following functions are defined in sender_attempts.cc.
  enum class Outcome : unsigned char { settled, retried, stopped };
  void watch(Request& request);
  uint64_t large_request_bytes() const;
  bool is_large(const Request& request) const;
  void find_tenant_of_large(Request& request);
  void find_order_keys(Request& request);
  bool must_wait_for(LargeWorkTurn& turn, const Request& request) const;
  Task<> deliver(RequestPointer request, Room room, StopToken stop);
  Task<Outcome> send_parts(RequestPointer request, HandoverGate::Pass* pass, StopToken stop);
  bool enter_gate(HandoverGate::Pass& pass) const;
  Task<std::optional<Answer>> try_part(Request* request, const Transport* way, StopToken stop);
  Task<Answer> attempt(Request* request, const Transport* transport, StopToken stop);
  static Result<bool> load(Request& request);
  bool halve(Request& request, const Answer& answer, const Transport& transport);
  bool retry(const RequestPointer& request, const Answer& answer, const Transport& transport);
  void conclude_part(Request& request, Answer answer, const Transport& transport);
  void count_cost(const queue::Record& record, const Transport& transport) const;
  void settle(Request& request);
  void abandon_unqueued(Request& request);

  const Options options_;
  EndpointHealth health_;
  TaskGroup tasks_;
  // Notified when there may be work.
  const std::shared_ptr<Event> changed_ = std::make_shared<Event>();
  Event request_ended_;
  std::atomic<uint64_t> own_requests_ = 0;  // The number of requests that this process has created.
  // Only the reading task uses scratch_ and next_look_.
  std::string scratch_;
  std::optional<SteadyTime> next_look_;
  mutable Mutex mutex_;
  std::shared_ptr<const Transport> transport_ GUARDED_BY(mutex_);
  std::string key_ GUARDED_BY(mutex_);
  std::atomic<bool> is_held_ = false;
  int64_t last_read_ms_ GUARDED_BY(mutex_) = 0;  // The append time of the last record read.
  std::vector<QueuePointer> queues_ GUARDED_BY(mutex_);
  Schedule schedule_ GUARDED_BY(mutex_);
  Concurrency concurrency_ GUARDED_BY(mutex_);
  size_t under_way_ GUARDED_BY(mutex_) = 0;
  size_t bytes_under_way_ GUARDED_BY(mutex_) = 0;
  size_t in_schedule_ GUARDED_BY(mutex_) = 0;  // The number of unsettled requests.
  // Counts the unsettled requests that are in no log.
  queue::ReaderStats unqueued_stats_ GUARDED_BY(mutex_);
  std::set<SteadyTime> alarms_ GUARDED_BY(mutex_);  // See wake_at().
  SteadyTime attempts_until_ GUARDED_BY(mutex_) = SteadyTime::max();
};

}  // namespace alloy::outgoing
