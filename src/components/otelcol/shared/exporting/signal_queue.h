// The unsent requests of an exporter for one signal: a queue on disk, and the requests under way.
//
// Queued requests survive the process. A record is only removed when the backend has responded, or
// when it is dropped and counted. While nothing waits in the queue, requests whose sender expects
// an answer are sent directly, and get into the queue if the backend fails or is slow.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/batches/batch_file.h"
#include "components/otelcol/shared/exporting/request_sender.h"
#include "components/shared/outgoing/places.h"
#include "components/shared/outgoing/retries.h"
#include "queue/log.h"
#include "queue/reader.h"

namespace alloy::otelcol {

class SignalQueue {
 public:
  struct Settings {
    SendingQueueArguments queue;
    RetryArguments retry;
    std::shared_ptr<RequestSender> sender;
  };
  struct Options {
    otlp::Signal signal;
    std::string folder;        // Made when the first batch comes.
    std::string storage_name;  // The name of the folder if a storage is configured.
    Clock& clock;
    Logger logger;
    AnyExecutor executor;
    SendingObserver& observer;
  };

  explicit SignalQueue(Options options);
  ~SignalQueue();

  // Adds the size of the queue to the metrics, as the constructor does.
  void show_size();
  void configure(Settings settings);
  // From any thread. Kind full if the queue has no room.
  Result<> take(const otlp::Batch& batch);
  // Sends until asked to stop; then what can be sent at once. May be called again: what was left
  // comes first.
  Task<> run(StopToken stop);
  // Tells whether everything has been sent.
  bool is_empty() const;
  // Removes the folder with whatever is in it. Not while it runs.
  void discard();

 private:
  // A record of the queue while what is in it is on its way, in one request or several. When the
  // last of them lets go, the queue does too, unless the record is to stay for the next run.
  struct Held {
    Held(SignalQueue& owner, uint64_t record) : queue(owner), sequence(record) {}
    ~Held();
    Held(const Held&) = delete;
    Held& operator=(const Held&) = delete;

    SignalQueue& queue;
    const uint64_t sequence;
    DeliveryPointer delivery;  // The delivery of a sender that waits for the result.
    std::atomic<bool> stays = false;
  };
  // The same for a batch that has never been in the queue, but in a file of its own.
  struct HeldFile {
    HeldFile(SignalQueue& owner, std::shared_ptr<BatchFile> batch)
        : queue(owner), file(std::move(batch)) {}
    ~HeldFile();
    HeldFile(const HeldFile&) = delete;
    HeldFile& operator=(const HeldFile&) = delete;

    SignalQueue& queue;
    const std::shared_ptr<BatchFile> file;
    int64_t size = 0;  // In the unit of the queue's size.
    std::atomic<bool> stays = false;
  };
  // Telemetry that goes out as one request.
  struct Work {
    std::string encoded;
    // The same once it is on its way, or in a file: components that pass it on share it.
    std::shared_ptr<std::string> memory = nullptr;
    std::string_view bytes = {};
    size_t items = 0;
    std::shared_ptr<const otlp::ClientContext> client;
    std::vector<std::shared_ptr<Held>> records;
    std::vector<std::shared_ptr<HeldFile>> files = {};
    DeliveryPointer delivery;  // While it isn't in the queue.
    bool is_direct = false;    // Sent without having been in the queue.
    bool is_client_waiting = false;
    bool stays = false;  // In the queue: the exporter stops before the backend has taken it.
    SteadyTime store_at = SteadyTime::max();  // When a direct request gets into the queue.
    // The record that contains exactly this telemetry, and its position in the log if it is known.
    uint64_t stored_as = 0;  // 0: there is none.
    uint64_t offset = 0;
    bool has_place = true;

    std::string_view telemetry() const { return memory ? bytes : std::string_view(encoded); }
  };
  struct Waiting {
    std::string encoded;
    size_t items = 0;
    std::shared_ptr<const otlp::ClientContext> client;
    DeliveryPointer delivery;
  };

  std::shared_ptr<const Settings> settings() const;
  int64_t size_of(size_t items, size_t bytes) const;
  int64_t size_on_disk() const;
  std::string folder() const;
  Result<> open();
  Result<> take_over(const std::string& folder);
  void append(std::string_view encoded, size_t items,
              const std::shared_ptr<const otlp::ClientContext>& client, DeliveryPointer delivery);
  uint64_t write(std::string_view encoded, size_t items, const otlp::ClientContext* client,
                 DeliveryPointer delivery);
  bool claim(uint64_t sequence, size_t items, std::string_view encoded);
  void admit_waiting();
  void give_back_waiting();
  bool has_room(int64_t size) const;
  void finish(uint64_t sequence);

  // signal_queue_direct.cc
  bool may_send_directly(const otlp::Batch& batch) const;
  void start_directly(const otlp::Batch& batch);
  bool start_stored(uint64_t sequence, std::string_view encoded, size_t items,
                    const std::shared_ptr<const otlp::ClientContext>& client);
  void begin_direct(Work& work);
  [[nodiscard]] DeliveryPointer store(Work& work);
  std::shared_ptr<Held> store_begun(Work& work, DeliveryPointer delivery);
  void store_if_direct(Work& work);
  void end_direct(Work& work);
  Task<> store_slow_ones(StopToken stop);

  // signal_queue_batch.cc
  bool may_gather_in_file(const otlp::Batch& batch) const;
  bool gather_in_file(const otlp::Batch& batch);
  void start_if_full();
  void finish_file(const HeldFile& held);
  void store_files();
  bool gather(uint64_t sequence, std::string_view encoded, size_t items,
              const otlp::ClientContext* client);
  int64_t gathered_size(const QueueBatchArguments& batch) const;
  SteadyTime gathered_at() const;
  void take_gathered(std::optional<Work>& work);
  Task<std::optional<Work>> next_work(StopToken stop);
  void cut(Work& work, const QueueBatchArguments& batch);
  static int64_t size_in(const QueueBatchArguments& batch, const Work& work);
  static void join(std::optional<Work>& work, Work more);
  static void leave_for_next_run(std::optional<Work>& work);

  std::shared_ptr<Held> hold(uint64_t sequence);
  std::optional<Work> next_record();
  bool was_begun(uint64_t sequence);
  // Keeps memory for the next records.
  void reuse_memory(Work& work);
  Task<> serve(StopToken stop);
  Task<> dispatch(StopToken stop);
  void start(Work work);
  Task<> send_work(Work work);

  // signal_queue_retries.cc
  std::optional<Duration> next_wait(outgoing::Retries& retries, const Refusal& refusal);
  void note_sent(size_t items, const LeftOut& left_out);
  void note_lost(size_t items, const LeftOut& left_out, const Refusal& refusal) const;
  static Refusal keep(Work& work, Refusal refusal);
  Task<std::optional<Refusal>> send(Work& work);
  Task<Wake> pause(Work& work, Duration wait, SteadyTime begun_at, StopToken stop);
  bool lets_others_pass(const Work& work, SteadyTime begun_at) const;
  bool put_aside(Work& work);
  std::optional<Refusal> take_up(Work& work);

  Options options_;
  TaskGroup sending_;
  Event changed_;  // Something to send, or room to send it.
  outgoing::Places places_{changed_};
  StopSource abandon_;
  std::optional<Work> rest_;  // The rest of a batch that was too large; only dispatch() uses it.
  mutable std::mutex mutex_;  // Guards everything below.
  std::shared_ptr<const Settings> settings_;
  std::shared_ptr<queue::Log> log_;
  std::shared_ptr<queue::Reader> reader_;
  std::map<uint64_t, int64_t> sizes_;  // The sizes of the records that count towards the limit.
  // The deliveries of senders that wait for the result.
  std::map<uint64_t, DeliveryPointer> deliveries_;
  // These are atomic because metrics read them without the lock.
  std::atomic<int64_t> capacity_ = 0;
  std::atomic<int64_t> size_ = 0;
  std::atomic<int64_t> earlier_size_ = 0;  // The size of unread records from the previous run.
  std::deque<Waiting> waiting_;            // For room, with block_on_overflow.
  size_t waiting_bytes_ = 0;
  // The next batch. What is in it is on disk as well, but needn't be read from there.
  std::optional<Work> gathered_;
  SteadyTime gathered_at_ = SteadyTime::min();  // When it began.
  std::shared_ptr<BatchFiles> files_;
  size_t unread_ = 0;          // Records of this run that nobody has begun to send.
  std::vector<Work*> direct_;  // On their way, and not stored yet.
  Event direct_begun_;         // Notified if nobody looks after them.
  bool is_direct_watched_ = false;
  // Requests that were stored on their way, until the reader comes to their records, and whether
  // they have been sent by then.
  std::map<uint64_t, bool> begun_;
  // After a slow answer, clients get theirs from the queue for this long.
  Duration client_pause_ = 0s;
  SteadyTime clients_wait_from_ = SteadyTime::min();
  StopToken ending_;  // That of the present run.
  bool is_running_ = false;
  bool is_stopping_ = false;
  bool is_backend_away_ = false;  // Found out while stopping: the next run sends the rest.
  SteadyTime sent_at_ = SteadyTime::min();  // When the backend took something the last time.
};

}  // namespace alloy::otelcol
