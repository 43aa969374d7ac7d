// Stands in front of a sending queue and makes its records: joins small requests of the same
// sender, and cuts large ones. A batch is made once and in order, and sent as it was made.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/batches/batch_file.h"
#include "components/otelcol/shared/exporting/queue_record.h"

namespace alloy {
class MemoryBudget;
}

namespace alloy::otelcol {

// The class isn't thread-safe.
class Batcher {
 public:
  struct Options {
    otlp::Signal signal;
    std::shared_ptr<queue::Log> log;
    BatchFile::Place place;
    Clock& clock;
    // Gets each batch when it has become a record, with the deliveries that wait for its result.
    std::function<void(uint64_t sequence, const otlp::Batch& batch)> closed;
    const MemoryBudget* memory = nullptr;  // Null if there is no memory budget.
  };
  struct Rules {
    QueueBatchArguments batch;
    size_t unwritten_max = 1;  // This many batches may be sent from their files at a time.
    BatchFile::Safety safety = BatchFile::Safety::from_kill;
  };

  explicit Batcher(Options options)
      : options_(std::move(options)), files_(std::make_shared<BatchFiles>(options_.place)) {}

  void set_rules(Rules rules) { rules_ = std::move(rules); }
  // Says when the input is acknowledged. The telemetry is usually safe when add() returns.
  enum class Waits : unsigned char { until_safe, until_sent };
  void add(const QueueRecord& content, size_t items, const DeliveryPointer& delivery, Waits waits);
  // Closes the batches whose time is over. Returns when the next one is, if any is open.
  std::optional<SteadyTime> close_due();
  void close_all();
  // Makes the open batches survive a loss of power. One whose file fails goes to the log, so the
  // log's sync tells whether all is safe.
  void sync();
  // Leaves the open batches in their files, and fails the deliveries that wait for them.
  void abandon();
  bool has_open() const { return !open_.empty(); }
  // Returns statistics of the unfinished batches, in the form used for the queue's backlog.
  const queue::ReaderStats& gathered() const { return gathered_; }
  void release_files() { files_->release(); }

 private:
  struct Open {
    std::shared_ptr<BatchFile> file;
    SteadyTime opened_at;
    std::vector<DeliveryPointer> unsafe;   // Deliveries held until the batch is safe.
    std::vector<DeliveryPointer> waiting;  // Deliveries held until the batch is sent.
  };
  using OpenBatches = std::map<std::string, Open, std::less<>>;  // The key is the client.

  size_t size_of(size_t items, size_t bytes) const;
  void add_part(const QueueRecord& content, size_t items, const DeliveryPointer& delivery,
                Waits waits);
  OpenBatches::iterator open(const QueueRecord& first);
  void close(OpenBatches::iterator batch);

  const Options options_;
  const std::shared_ptr<BatchFiles> files_;
  Rules rules_;
  OpenBatches open_;
  queue::ReaderStats gathered_;
};

}  // namespace alloy::otelcol
