// otelcol.processor.batch joins telemetry into fewer, larger requests. What it was given survives
// the process: senders are answered at once, and nothing is lost that waits for its batch to fill.
#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "components/otelcol/shared/exporting/signal_queue.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/receiving/joining_consumer.h"

namespace alloy::otelcol::processor_batch {
namespace {

struct Arguments {
  Duration timeout = 200ms;
  uint32_t send_batch_size = 2000;
  uint32_t send_batch_max_size = 3000;
  std::vector<std::string> metadata_keys;
  uint32_t metadata_cardinality_limit = 1000;
  OutputArguments output;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::timeout>("timeout", "How long a batch waits for more telemetry."),
        optional<&T::send_batch_size>(
            "send_batch_size", "Number of spans, data points or log records in a full batch."),
        optional<&T::send_batch_max_size>("send_batch_max_size",
                                          "Size above which a batch is split; 0 means never."),
        optional<&T::metadata_keys>(
            "metadata_keys",
            "Headers that separate batches: telemetry with different values isn't combined."),
        optional<&T::metadata_cardinality_limit>("metadata_cardinality_limit",
                                                 "Maximum number of combinations of their values."),
        required_block<&T::output>("output", "Components that receive the batches."),
        block<&T::debug_metrics>("debug_metrics", "The processor's own metrics."));
  }
  Result<> validate() const {
    if (send_batch_max_size > 0 && send_batch_max_size < send_batch_size) {
      return fail("send_batch_max_size must be greater or equal to send_batch_size when not 0",
                  ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

// The limit for requests that wait in an unsent batch. Beyond it, senders are asked to retry.
constexpr int64_t requests_max = 10'000;
// More than an exporter sends side by side by default: its queue gets what is beyond.
constexpr int64_t sends_at_once = 16;

// Sends by passing on.
class OutputSender final : public RequestSender {
 public:
  explicit OutputSender(Outputs& outputs) : outputs_(outputs) {}
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override {
    std::shared_ptr<const otlp::ClientContext> client;
    if (request.client != nullptr) {
      client = std::make_shared<const otlp::ClientContext>(*request.client);
    }
    return deliver(outputs_,
                   otlp::Batch{.signal = request.signal,
                               .encoded = request.encoded,
                               .items = request.items,
                               .delivery = nullptr,
                               .client = std::move(client),
                               .is_stored = true,
                               .memory = request.memory},
                   std::move(stop), request.kept);
  }

 private:
  Outputs& outputs_;
};

// The processor's own metrics, under the names of Grafana Alloy.
class BatchMetrics final : public SendingObserver {
 public:
  BatchMetrics(MetricRegistry& registry, std::string processor)
      : registry_(registry), labels_{{"processor", std::move(processor)}} {}

  // Batches of this size weren't sent because of the timeout.
  void set_full_size(uint32_t items) { full_size_ = items; }
  // The number of combinations of metadata.
  void set_cardinality(size_t combinations) {
    registry_
        .gauge("otelcol_processor_batch_metadata_cardinality",
               "Number of distinct metadata value combinations being processed", labels_)
        .set(static_cast<double>(combinations));
  }

  void sending(otlp::Signal, size_t items, size_t bytes) override {
    const bool is_full = items >= full_size_;
    registry_
        .counter(is_full ? "otelcol_processor_batch_batch_size_trigger_send_total"
                         : "otelcol_processor_batch_timeout_trigger_send_total",
                 is_full ? "Number of times the batch was sent due to a size trigger"
                         : "Number of times the batch was sent due to a timeout trigger",
                 labels_)
        .add();
    registry_
        .histogram("otelcol_processor_batch_batch_send_size", "Number of units in the batch",
                   {10,   25,   50,   75,   100,  250,  500,   750,   1000,  2000,  3000,
                    4000, 5000, 6000, 7000, 8000, 9000, 10000, 20000, 30000, 50000, 100000},
                   labels_)
        .observe(static_cast<double>(items));
    std::vector<double> bounds;
    for (double bound = 128; bound <= 16 << 20; bound *= 2) bounds.push_back(bound);
    registry_
        .histogram("otelcol_processor_batch_batch_send_size_bytes",
                   "Number of bytes in batch that was sent", bounds, labels_)
        .observe(static_cast<double>(bytes));
  }

  void failed(otlp::Signal signal, size_t items, const Refusal&) override {
    registry_
        .counter(
            fmt::format("otelcol_processor_batch_dropped_{}_total", otlp::items_name_of(signal)),
            "Items that the next components refused for good.", labels_)
        .add(static_cast<double>(items));
  }

 private:
  MetricRegistry& registry_;
  const MetricLabels labels_;
  std::atomic<uint32_t> full_size_ = 0;
};

class Batcher final : public Processor<Arguments> {
 public:
  explicit Batcher(const Options& options)
      : Processor(options),
        metrics_(options.metrics, "batch/" + options.id),
        sender_(std::make_shared<OutputSender>(outputs())),
        tasks_(options.executor.any()) {}

  Result<> configure(const Arguments& arguments) override {
    const std::lock_guard lock(mutex_);
    arguments_ = arguments;
    has_groups_ = !arguments.metadata_keys.empty();
    metrics_.set_full_size(arguments.send_batch_size);
    metrics_.set_cardinality(arguments.metadata_keys.empty() ? 1 : groups_.size());
    for (std::string& key : arguments_.metadata_keys) {
      std::ranges::transform(key, key.begin(),
                             [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    }
    for (auto& [name, queue] : queues_) queue->configure(settings());
    if (queues_.empty()) take_up_leftovers();
    return {};
  }

  Task<> run(StopToken stop) override {
    {
      const std::lock_guard lock(mutex_);
      stop_ = stop;
      is_running_ = true;
      for (auto& [name, queue] : queues_) tasks_.spawn(queue->run(stop));
    }
    Event never;
    co_await never.wait(stop);
    {
      const std::lock_guard lock(mutex_);
      is_running_ = false;
    }
    co_await tasks_.join();
  }

  bool joins_all() const { return !has_groups_; }

 private:
  Result<> take(const otlp::Batch& batch) override {
    SignalQueue* queue = nullptr;
    {
      const std::lock_guard lock(mutex_);
      const std::string group = group_of(batch.client.get());
      if (!groups_.contains(group)) {
        const uint32_t limit = arguments_.metadata_cardinality_limit;
        if (!group.empty() && limit > 0 && groups_.size() >= limit) {
          const Refusal refusal{.code = StatusCode::internal,
                                .message =
                                    "Permanent error: too many batcher metadata-value "
                                    "combinations",
                                .retry_after = std::nullopt,
                                .is_permanent = true};
          metrics_.failed(batch.signal, batch.items, refusal);
          if (batch.delivery) batch.delivery->fail(refusal);
          return {};
        }
        if (!group.empty()) {
          groups_.insert(group);
          metrics_.set_cardinality(groups_.size());
        }
      }
      queue = queue_of(batch.signal, group);
    }
    otlp::Batch kept = batch;
    if (arguments_.metadata_keys.empty()) kept.client = nullptr;
    return queue->take(kept);
  }

  SignalQueue::Settings settings() const {
    const int64_t max = arguments_.send_batch_max_size;
    return {.queue = {.num_consumers = sends_at_once,
                      .queue_size = requests_max,
                      .batch = QueueBatchArguments{.flush_timeout = arguments_.timeout,
                                                   .min_size = arguments_.send_batch_size,
                                                   .max_size = max}},
            .retry = {.initial_interval = 100ms, .max_interval = 5s, .max_elapsed_time = 0s},
            .sender = sender_};
  }

  // The values of the headers that keep telemetry apart.
  std::string group_of(const otlp::ClientContext* client) const {
    std::string group;
    if (arguments_.metadata_keys.empty()) return group;
    for (const std::string& key : arguments_.metadata_keys) {
      group += key + "=";
      const auto* values = client ? client->find(key) : nullptr;
      if (values != nullptr) {
        for (const std::string& value : *values) group += value + "\n";
      }
      group += '\0';
    }
    return group;
  }

  // Batches of the previous run are sent, whoever their senders were and however they were kept
  // apart. Called once, with the lock.
  void take_up_leftovers() {
    std::error_code ignored;
    for (const auto signal : {otlp::Signal::traces, otlp::Signal::metrics, otlp::Signal::logs}) {
      const std::string own_name(otlp::name_of(signal));
      queue_named(signal, own_name);
      for (const auto& entry : std::filesystem::directory_iterator(folder(), ignored)) {
        const std::string name = entry.path().filename();
        if (!name.starts_with(own_name + "-")) continue;
        SignalQueue* queue = queue_named(signal, name);
        if (!queue->is_empty()) continue;
        queue->discard();
        queues_.erase(name);
      }
    }
  }

  // With the lock.
  SignalQueue* queue_of(otlp::Signal signal, const std::string& group) {
    std::string name(otlp::name_of(signal));
    if (!group.empty()) name += fmt::format("-{:x}", std::hash<std::string>()(group));
    return queue_named(signal, name);
  }

  // With the lock.
  SignalQueue* queue_named(otlp::Signal signal, const std::string& name) {
    auto& queue = queues_[name];
    if (queue) return queue.get();
    queue = std::make_shared<SignalQueue>(
        SignalQueue::Options{.signal = signal,
                             .folder = fmt::format("{}/{}", folder(), name),
                             .storage_name = "",
                             .clock = options().clock,
                             .logger = options().logger,
                             .executor = options().executor.any(),
                             .observer = metrics_});
    queue->configure(settings());
    if (is_running_) tasks_.spawn(queue->run(stop_));
    return queue.get();
  }
  std::string folder() const { return options().data_path + "/batch"; }

  BatchMetrics metrics_;
  const std::shared_ptr<OutputSender> sender_;
  TaskGroup tasks_;
  std::atomic<bool> has_groups_ = false;
  std::mutex mutex_;  // Guards everything below.
  Arguments arguments_;
  std::map<std::string, std::shared_ptr<SignalQueue>> queues_;
  std::set<std::string> groups_;
  StopToken stop_;
  bool is_running_ = false;
};

}  // namespace
}  // namespace alloy::otelcol::processor_batch

namespace alloy::otelcol {

// Also tells receivers that they may join what they pass on.
template <>
class ProcessorInput<processor_batch::Batcher> final : public JoiningConsumer {
 public:
  explicit ProcessorInput(std::shared_ptr<processor_batch::Batcher> processor)
      : processor_(std::move(processor)) {}
  Result<> receive(const otlp::Batch& batch) override { return processor_->receive_input(batch); }
  bool joins_all() const override { return processor_->joins_all(); }
  std::string_view capsule_type_name() const override { return processor_->capsule_type_name(); }
  std::string capsule_display() const override { return processor_->capsule_display(); }

 private:
  const std::shared_ptr<processor_batch::Batcher> processor_;
};

}  // namespace alloy::otelcol

namespace alloy {

extern constexpr ComponentType otelcol_processor_batch = {
    .name = "otelcol.processor.batch",
    .doc = "Combines telemetry into fewer, larger requests.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::processor_batch::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::processor_batch::Batcher>>,
};

}  // namespace alloy
