// The unsent telemetry of an exporter or a batch processor, for one signal.
//
// It decides what is admitted, and connects the parts: a Batcher or outgoing::Direct makes records,
// a queue::Log keeps them, and an outgoing::Sender for each output sends them.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/exporting/request_transport.h"

namespace alloy {
class ComponentHost;
}

namespace alloy::outgoing {
class WriteBehind;
class GracePeriod;
class Outages;
class Sender;
class SyncDemand;
}  // namespace alloy::outgoing

namespace alloy::otelcol {

class Batcher;
struct QueueFolder;
struct QueueRecord;

// From any thread.
class SignalQueue final : private RecordResults {
 public:
  struct Output {
    std::string name;  // Identifies its position on disk.
    std::shared_ptr<RequestSender> sender;
  };
  struct Settings {
    SendingQueueArguments queue;
    RetryArguments retry;
    std::shared_ptr<RequestSender> sender;
    std::string endpoint = "the backend";  // For messages.
    // A queue in the middle of a pipeline has these instead of a sender. Each gets the requests in
    // order and at its own pace, with this much of the sender's identity.
    std::vector<Output> outputs = {};
    otlp::ClientKeys client_keys = {};
  };
  struct Options {
    otlp::Signal signal;
    std::string folder;        // Made when the first batch comes.
    std::string storage_name;  // See StorageHandler::claim_folder().
    Clock& clock;
    Logger logger;
    AnyExecutor executor;
    SendingObserver& observer;
    std::string module_path = {};
    std::vector<std::string> former_folders = {};
    // These four may be null.
    ComponentHost* host = nullptr;  // It is asked before an output loses its data.
    std::shared_ptr<outgoing::Outages> outages = nullptr;
    const outgoing::GracePeriod* grace = nullptr;
    const outgoing::SyncDemand* sync_demand = nullptr;
    queue::FileSystem* files = &queue::real_file_system();
  };

  explicit SignalQueue(Options options);
  ~SignalQueue() override;

  // Adds the size of the queue to the metrics, as the constructor does.
  void show_size();
  void configure(Settings settings);
  otlp::ClientKeys client_keys() const;
  // Kind full if the queue has no room, and invalid if an item is too large for any queue.
  Result<> take(const otlp::Batch& batch);
  // Sends until asked to stop, and then what can be sent soon.
  Task<> run(StopToken stop);
  // Tells whether everything has been sent.
  bool is_empty() const;
  // Removes the folder with whatever is in it. Not while it runs.
  void discard();

 private:
  struct Outlet {
    std::string key;
    std::shared_ptr<outgoing::Sender> sender;
    std::optional<StopSource> stop = {};  // Set while it runs.
  };
  struct Blocked {  // Waits for room, with block_on_overflow.
    std::shared_ptr<std::string> encoded;
    otlp::Batch batch;
  };
  struct Awaited {  // The source of a record waits for its result.
    DeliveryPointer delivery;
    bool tries_again = false;
    size_t uncounted_items = 0;  // They count as taken in unless their source gets them back.
    bool is_bypassing = false;   // Its source gets it back after any refusal.
  };
  struct Gauges;

  bool refused(uint64_t sequence, const Refusal& refusal) override;
  void settled(uint64_t sequence) override;
  void dropped() override;

  void rename_outlets() REQUIRES(mutex_);
  void set_outlets() REQUIRES(mutex_);
  void start_outlets() REQUIRES(mutex_);
  QueueFolder folder() const REQUIRES(mutex_);
  void open() REQUIRES(mutex_);
  void set_readers(bool is_opening) REQUIRES(mutex_);
  void apply_rules() REQUIRES(mutex_);
  Result<> admit(const otlp::Batch& batch) REQUIRES(mutex_);
  Result<> check_room(const otlp::Batch& batch) REQUIRES(mutex_);
  void add(const otlp::Batch& batch) REQUIRES(mutex_);
  void send_unqueued(const otlp::Batch& batch, const Outlet& outlet) REQUIRES(mutex_);
  void note_record(uint64_t sequence, const otlp::Batch& batch) REQUIRES(mutex_);
  queue::ReaderStats measure() REQUIRES(mutex_);
  void admit_blocked() REQUIRES(mutex_);
  void give_back();
  Task<> close_batches(StopToken stop);
  void tidy();
  Task<> serve(StopToken stop);

  const Options options_;
  const std::shared_ptr<Gauges> gauges_;
  TaskGroup tasks_;
  Event batch_opened_;
  mutable Mutex mutex_;
  Settings settings_ GUARDED_BY(mutex_);
  std::vector<Outlet> outlets_ GUARDED_BY(mutex_);
  // These three are null until the queue is opened.
  std::shared_ptr<queue::Log> log_ GUARDED_BY(mutex_);
  std::shared_ptr<outgoing::WriteBehind> write_behind_ GUARDED_BY(mutex_);
  std::unique_ptr<Batcher> batcher_ GUARDED_BY(mutex_);
  bool is_synced_ GUARDED_BY(mutex_) = false;
  uint64_t disk_bytes_max_ GUARDED_BY(mutex_) = 0;
  std::deque<Blocked> blocked_ GUARDED_BY(mutex_);
  size_t blocked_bytes_ GUARDED_BY(mutex_) = 0;
  std::map<uint64_t, Awaited> awaited_ GUARDED_BY(mutex_);  // The key is the sequence number.
  uint64_t unqueued_ GUARDED_BY(mutex_) = 0;                // So many were sent without the log.
  StopSource reconfigured_ GUARDED_BY(mutex_);
  std::optional<StopSource> running_ GUARDED_BY(mutex_);  // Stops the tasks after the drain.
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  bool was_used_ GUARDED_BY(mutex_) = false;  // Since the last call of tidy().
};

}  // namespace alloy::otelcol
