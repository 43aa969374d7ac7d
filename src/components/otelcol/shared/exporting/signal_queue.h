// The unsent telemetry of an exporter or a processor, for one signal.
//
// It makes the records of an outgoing::DurableQueue, with a Batcher or outgoing::WriteBehind, and
// adds what only OTLP has: `queue_size`, and sources that wait for the backend's answer.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/exporting/destination_changes.h"
#include "components/otelcol/shared/exporting/request_transport.h"
#include "components/shared/outgoing/storage/durable_queue.h"

namespace alloy::outgoing {
class WriteBehind;
}

namespace alloy::otelcol {

class Batcher;

// All methods may be called from any thread.
class SignalQueue final : private RecordResults {
 public:
  using Destinations = std::function<outgoing::OutputIdentity(otlp::Signal)>;
  struct Output {
    std::string name;  // For messages. Earlier releases keyed read positions by it.
    std::shared_ptr<RequestSender> sender;
    Destinations destinations;
  };
  struct Settings {
    SendingQueueArguments queue;
    RetryArguments retry;
    std::shared_ptr<RequestSender> sender;
    std::string endpoint = "the backend";  // The backend's name in messages.
    outgoing::DestinationIdentity destination = {};
    // These resource attributes choose a destination at the backend, such as a topic. Each one is
    // treated as a tenant with its own requests, so that a denied one holds up no other.
    std::vector<std::string> place_attributes = {};
    // A sender that passes requests on to other components sets this instead of `destination`.
    Destinations destinations = nullptr;
    // A queue in the middle of a pipeline has outputs instead of a sender. Each gets the requests
    // in order and at its own pace, with the parts of the client's identity in `client_keys`.
    std::vector<Output> outputs = {};
    otlp::ClientKeys client_keys = {};
  };
  struct Options {
    otlp::Signal signal;
    outgoing::QueuePlace place;  // The folder is created with the first batch.
    outgoing::QueueContext context;
    SendingObserver& observer;
    // Returns the queue's folder in the storage that the settings name.
    std::function<std::string(const StorageHandler&)> claim_folder = nullptr;
    // This event tells a processor with held data that the tenant or account has changed. Nothing
    // is sent until the processor has queued that data and called follow_replacement().
    Event* replaced = nullptr;
  };

  explicit SignalQueue(Options options);
  ~SignalQueue() override;

  // Adds the size of the queue to the metrics, as the constructor does.
  void show_size();
  // See DurableQueue::announce_outputs().
  void announce(const outgoing::DestinationIdentity& next) const {
    queue_.announce_outputs({{.identity = {next}}});
  }
  void configure(Settings settings);
  bool replaces_tenant(const Settings& settings) const;
  void follow_replacement();
  // Until the reload ends, only data from this batch processor is sent. Other data waits in a
  // separate log, since it may be newer than the backlog that the processor leaves.
  void await_backlog_of(std::string processor_id);
  otlp::ClientKeys client_keys() const;
  // Returns the queue's destinations. It may only be called if the queue has a sender.
  outgoing::OutputIdentity destinations() const;
  // Fails with `full` if the queue has no room, and `invalid` if an item is too large for any
  // queue.
  Result<> take(const otlp::Batch& batch);
  // Queues a processor's output regardless of the limits, since its input was acknowledged long
  // ago. `client` is from otlp::encode_client().
  Result<> hold(std::shared_ptr<std::string> encoded, size_t items, std::string_view client);
  // Tells whether a processor should pause because no output takes its data. With a `client`, only
  // that client's data counts, so a tenant that is down holds up no other.
  bool is_backed_up(Admit admit, std::optional<std::string_view> client);
  // Fails if the queue has used up its share of the disk and the data's source can wait.
  Result<> check_disk(Delivery& input);
  // Sends until asked to stop, and then what can be sent soon.
  Task<> run(StopToken stop);
  // Tells whether everything has been sent.
  bool is_empty() const;
  // Removes the queue's folder with its contents. The queue must not be running.
  void discard();

 private:
  struct Blocked {  // A request that waits for room, with block_on_overflow.
    std::shared_ptr<std::string> encoded;
    otlp::Batch batch;
  };
  struct Awaited {  // The source of a record waits for its result.
    DeliveryPointer delivery;
    Waiter waiter = Waiter::client;
    std::shared_ptr<queue::Log> log;  // Null if the record isn't in a log.
    size_t uncounted_items = 0;       // Items to count as accepted unless they are refused.
  };
  struct Gauges;
  // Requests that bypass the log are numbered from here, so that no record has the same sequence.
  static constexpr uint64_t first_unqueued = uint64_t{1} << 63;

  // The following methods are defined in signal_queue_input.cc.
  Result<> admit(const otlp::Batch& batch) REQUIRES(mutex_);
  Result<> check_room(const otlp::Batch& batch) REQUIRES(mutex_);
  void add_by_place(const otlp::Batch& batch, const std::string& client) REQUIRES(mutex_);
  // A request that is stored in several records counts only once towards `queue_size`.
  enum class Share : unsigned char { first, further };
  void add(const otlp::Batch& batch, std::string_view client, Share share = Share::first)
      REQUIRES(mutex_);
  std::shared_ptr<queue::Log> parking_log() REQUIRES(mutex_);
  std::string client_of(const otlp::Batch& batch) const REQUIRES(mutex_);
  bool waits_for_result(const otlp::Batch& batch) const REQUIRES(mutex_);
  void send_unqueued(const otlp::Batch& batch, size_t output) REQUIRES(mutex_);
  void note_record(uint64_t sequence, const otlp::Batch& batch) REQUIRES(mutex_);
  void admit_blocked() REQUIRES(mutex_);
  void store_before_replacement(const Settings& next) REQUIRES(mutex_);
  Waiter waiter_of(const queue::Record& record) const override;
  std::optional<bool> must_give_up(const queue::Record& record, uint64_t destination) override;
  bool refused(const queue::Record& record, const Refusal& refusal) override;
  void settled(const queue::Record& record) override;
  void dropped() override;
  void fail_lost_records() REQUIRES(mutex_);
  void give_back();

  bool follow_destinations() override;
  std::vector<uint64_t> destination_numbers() const override;
  enum class Graph : unsigned char { may_be_changing, complete };
  bool follow(Graph graph) REQUIRES(mutex_);
  bool is_replacement(const Settings& settings) const REQUIRES(mutex_);
  void settle(outgoing::Settling step);
  bool can_inherit() const REQUIRES(mutex_);
  void succeed_removed_batches();
  void end_parking() REQUIRES(mutex_);
  std::vector<outgoing::DurableQueue::Output> outputs_of(const Settings& settings) const;
  void set_outputs(const std::vector<outgoing::DurableQueue::Output>& outputs) REQUIRES(mutex_);
  void open_place(const Settings& settings);
  void sync_open_batches();
  void open_log() REQUIRES(mutex_);
  void apply_rules() REQUIRES(mutex_);
  queue::ReaderStats measure() REQUIRES(mutex_);
  Task<> close_batches(StopToken stop);
  void tidy(bool is_thorough);
  Task<> serve(StopToken stop);

  const Options options_;
  const outgoing::QueueContext& context_ = options_.context;
  const std::shared_ptr<Gauges> gauges_;
  TaskGroup tasks_;
  Event batch_opened_;
  outgoing::DurableQueue queue_;
  std::atomic<uint64_t> destinations_version_ = 0;  // The last seen version of the destinations.
  mutable Mutex mutex_;
  Settings settings_ GUARDED_BY(mutex_);
  std::vector<outgoing::DurableQueue::Outlet> outlets_ GUARDED_BY(mutex_);
  outgoing::OutputIdentity destinations_ GUARDED_BY(mutex_);  // The destinations of all outputs.
  // The log, its writer and the batcher are null until there is something to store.
  std::shared_ptr<queue::Log> log_ GUARDED_BY(mutex_);
  std::shared_ptr<outgoing::WriteBehind> write_behind_ GUARDED_BY(mutex_);
  std::unique_ptr<Batcher> batcher_ GUARDED_BY(mutex_);
  bool is_synced_ GUARDED_BY(mutex_) = false;            // The batcher's sync setting.
  std::vector<std::string> leaving_ GUARDED_BY(mutex_);  // See await_backlog_of().
  std::deque<Blocked> blocked_ GUARDED_BY(mutex_);
  size_t blocked_bytes_ GUARDED_BY(mutex_) = 0;
  // The key is the log and the record's sequence number.
  std::map<std::pair<const queue::Log*, uint64_t>, Awaited> awaited_ GUARDED_BY(mutex_);
  uint64_t unqueued_ GUARDED_BY(mutex_) = 0;  // Counts requests that bypassed the log.
  DestinationChanges changes_ GUARDED_BY(mutex_);
  StopSource log_ended_ GUARDED_BY(mutex_);  // Stops the task of `write_behind_`.
  StopSource reconfigured_ GUARDED_BY(mutex_);
  std::optional<StopSource> running_ GUARDED_BY(mutex_);  // Stops the tasks after the drain.
  enum class Replacement : unsigned char { none, announced, allowed };
  Replacement replacement_ GUARDED_BY(mutex_) = Replacement::none;
  bool has_backlog_ GUARDED_BY(mutex_) = false;    // The queue hasn't drained since a failure.
  bool holds_tenants_ GUARDED_BY(mutex_) = false;  // hold() was given a client.
  bool has_new_input_ GUARDED_BY(mutex_) = false;  // A client was admitted since the last hold().
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  bool has_ended_ GUARDED_BY(mutex_) = false;  // If true, another queue may own the folder.
  bool was_used_ GUARDED_BY(mutex_) = false;   // Used since the last call of tidy().
};

}  // namespace alloy::otelcol
