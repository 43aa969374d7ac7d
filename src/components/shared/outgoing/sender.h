// The durable sender of all signals: sends the records in an endpoint's queues, and only lets go of
// one when the endpoint has answered.
//
// It reads the queues and starts requests. RequestOrder decides which may be under way together,
// and Concurrency how many; each has one of the RequestSlots, and a RequestRetrier makes its
// attempts. The EndpointHealth knows whether the endpoint works.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/shared/outgoing/grace_period.h"
#include "components/shared/outgoing/queue_store.h"
#include "components/shared/outgoing/request_order.h"
#include "components/shared/outgoing/request_retrier.h"

namespace alloy::outgoing {

// From any thread.
class Sender final : private Traffic {
 public:
  struct Options {
    Clock& clock;
    Logger logger;
    AnyExecutor executor;
    std::shared_ptr<Outages> outages;  // Gets to know how attempts end; may be null.
    const GracePeriod* grace = nullptr;
  };
  static constexpr Duration drain_time_default = 5s;

  // `key` is the name of its readers.
  Sender(Options options, std::string key);

  // Sets how to reach the endpoint, before run(). Requests that pause go on with it at once.
  void set_destination(std::shared_ptr<const Transport> destination);
  // Gets to know when a queue that takes no more records has been sent.
  void set_store(std::shared_ptr<QueueStore> store);
  // Sets the queues to send, the oldest first. Only the last one still gets new records.
  void set_queues(const std::vector<std::shared_ptr<queue::Log>>& queues);
  // The name of its readers has become this.
  void set_key(std::string key);
  // Sends a record that is in no queue, at once. It is refused if the run ends first.
  void send_unqueued(queue::Record record);

  // Sends until asked to stop. What is left then stays in the queues.
  static Task<> run(std::shared_ptr<Sender> self, StopToken stop);
  // Called before run() is asked to stop: waits for at most this time while the endpoint takes what
  // is left, or throughout the grace period. Logs what stays behind.
  static Task<> drain(std::shared_ptr<Sender> self, Duration time);

  size_t requests_allowed() const;
  // See Concurrency::answer_time().
  std::optional<Duration> answer_time() const;
  size_t requests_under_way() const { return slots_.taken(); }
  // Waiting or on their way.
  queue::Counts pending() const { return stats().pending; }
  uint64_t records_pending() const { return stats().records_pending; }

 private:
  using QueuePointer = std::shared_ptr<SentQueue>;

  Concurrency::Attempt begin_attempt(const Request& request) override;
  void end_attempt(const Concurrency::Attempt& attempt, const Answer& answer) override;
  void let_pass(Request& request) override;
  void hold_back_for(Request& request) override;
  bool limit_tenant(const Request& request, Duration wait) override;

  queue::ReaderStats stats() const;
  // The records that wait for tenants which the endpoint currently limits.
  uint64_t records_set_aside() const;
  bool is_drained(bool waits_for_tenants) const;
  Task<> dispatch(StopToken stop);
  void start_ready(const StopToken& stop);
  Result<bool> read_next();
  Result<bool> read_from(const QueuePointer& source);
  bool place_parked();
  void count_drops();
  void finish_if_sent(const QueuePointer& source);
  Task<> deliver(RequestPointer request, StopToken stop);
  void settle(Request& request);
  void abandon_unqueued(Request& request);
  void end_run();

  const Options options_;
  EndpointHealth endpoint_health_;
  TaskGroup tasks_;
  const std::shared_ptr<Event> changed_ = std::make_shared<Event>();  // There may be work.
  Event request_ended_;
  RequestSlots slots_{*changed_};
  std::string scratch_;  // Only the task that reads uses it.
  mutable Mutex mutex_;
  std::string key_ GUARDED_BY(mutex_);
  std::shared_ptr<QueueStore> store_ GUARDED_BY(mutex_);
  std::vector<QueuePointer> queues_ GUARDED_BY(mutex_);
  RequestOrder order_ GUARDED_BY(mutex_);
  Concurrency concurrency_ GUARDED_BY(mutex_);
  std::vector<RequestPointer> unqueued_ GUARDED_BY(mutex_);  // Those that haven't begun.
  queue::ReaderStats unqueued_stats_ GUARDED_BY(mutex_);     // Those that aren't settled.
  size_t repeated_ GUARDED_BY(mutex_) = 0;                   // See Request::is_repeated.
};

}  // namespace alloy::outgoing
