// otelcol.processor.batch joins telemetry into fewer, larger requests. What it was given survives
// the process: senders are answered at once, and nothing is lost that waits for its batch to fill.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "component/removal_listener.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/queued_outputs.h"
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
constexpr size_t groups_counted_max = 100'000;

// The processor's own metrics, under the names of Grafana Alloy.
class BatchMetrics final : public SendingObserver {
 public:
  BatchMetrics(MetricRegistry& registry, std::string processor, const Outputs& outputs)
      : registry_(registry), outputs_(outputs), labels_{{"processor", std::move(processor)}} {}

  // Batches of this size weren't sent because of the timeout.
  void set_full_size(uint32_t items) { full_size_ = items; }
  // The number of combinations of metadata.
  void set_cardinality(size_t combinations) {
    registry_
        .gauge("otelcol_processor_batch_metadata_cardinality",
               "Number of distinct metadata value combinations being processed", labels_)
        .set(static_cast<double>(combinations));
  }

  void show(const otlp::Batch& batch) override { outputs_.show(batch); }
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

  void sent(otlp::Signal signal, size_t items) override {
    registry_
        .counter(fmt::format("alloy_batch_passed_{}_total", otlp::items_name_of(signal)),
                 "Items that the next components took, once for each of them.",
                 flow::out(flow_signal_of(signal)), labels_)
        .add(static_cast<double>(items));
  }
  void failed(otlp::Signal signal, size_t items, const Refusal&) override {
    dropped(signal, items, "refused");
  }
  void dropped(otlp::Signal signal, size_t items, std::string_view reason) override {
    MetricLabels labels = labels_;
    labels.emplace_back("reason", reason);
    registry_
        .counter(
            fmt::format("otelcol_processor_batch_dropped_{}_total", otlp::items_name_of(signal)),
            "Items that a next component refused for good or never got.",
            flow::lost(flow_signal_of(signal)), std::move(labels))
        .add(static_cast<double>(items));
  }
  void not_queued(otlp::Signal signal, size_t items) override {
    registry_
        .counter(fmt::format("alloy_batch_refused_{}_total", otlp::items_name_of(signal)),
                 "Items that were refused because the queue was full.",
                 flow::refused(flow_signal_of(signal), "queue_is_full"), labels_)
        .add(static_cast<double>(items));
  }
  void watch_queue(otlp::Signal signal, QueueReadings readings) override {
    registry_.function(fmt::format("alloy_batch_pending_{}", otlp::items_name_of(signal)),
                       "Items that wait, once for each next component that they wait for.",
                       MetricType::gauge, flow::waiting(flow_signal_of(signal)),
                       std::move(readings.items), labels_);
  }

 private:
  MetricRegistry& registry_;
  const Outputs& outputs_;
  const MetricLabels labels_;
  std::atomic<uint32_t> full_size_ = 0;
};

// Earlier releases had a queue for each combination of metadata: "logs-<hash>".
std::vector<std::string> folders_of_groups(const std::string& folder, otlp::Signal signal) {
  std::vector<std::string> folders;
  for (const std::string& name :
       queue::real_file_system().list(folder).value_or(std::vector<std::string>())) {
    if (name.starts_with(fmt::format("{}-", otlp::name_of(signal))))
      folders.push_back(fmt::format("{}/{}", folder, name));
  }
  return folders;
}

class BatchProcessor final : public Processor<Arguments> {
 public:
  explicit BatchProcessor(const Options& options)
      : Processor(options), metrics_(options.metrics, "batch/" + options.id, outputs()) {
    const std::string folder = options.data_path + "/batch";
    const auto context = outgoing::QueueContext::of(options, options.executor.any());
    for (size_t i = 0; i < queues_.size(); ++i) {
      const auto signal = static_cast<otlp::Signal>(i);
      queues_[i] = std::make_unique<SignalQueue>(
          SignalQueue::Options{.signal = signal,
                               .place = {.component = options.data_path,
                                         .inner = fmt::format("batch/{}", otlp::name_of(signal)),
                                         .former = folders_of_groups(folder, signal)},
                               .context = context,
                               .observer = metrics_});
    }
  }

  Result<> configure(const Arguments& arguments) override {
    otlp::ClientKeys keys;
    for (const std::string& key : arguments.metadata_keys) keys.add_header(key);
    {
      const MutexLock lock(mutex_);
      if (std::exchange(keys_, keys) != keys_) groups_.clear();
      groups_max_ = arguments.metadata_cardinality_limit;
      has_groups_ = !keys_.headers.empty();
      metrics_.set_cardinality(has_groups_ ? groups_.size() : 1);
    }
    metrics_.set_full_size(arguments.send_batch_size);
    const OutputArguments& output = arguments.output;
    const std::array consumers = {&output.traces, &output.metrics, &output.logs};
    for (size_t i = 0; i < queues_.size(); ++i) {
      SignalQueue::Settings settings = settings_for_outputs(*consumers[i], options().global_id());
      settings.queue.queue_size = requests_max;
      settings.queue.batch = {.flush_timeout = arguments.timeout,
                              .min_size = arguments.send_batch_size,
                              .max_size = arguments.send_batch_max_size};
      settings.client_keys = keys;
      queues_[i]->configure(std::move(settings));
      const MutexLock lock(mutex_);
      next_[i].assign(consumers[i]->begin(), consumers[i]->end());
    }
    return {};
  }

  Task<> run(StopToken stop) override {
    TaskGroup tasks(options().executor.any());
    for (const auto& queue : queues_) tasks.spawn(queue->run(stop));
    co_await tasks.join();
  }

  void prepare_removal() {
    MutexLock lock(mutex_);
    const auto next = next_;
    lock.unlock();
    for (const otlp::Signal signal : otlp::all_signals)
      for (const auto& each : next[static_cast<size_t>(signal)])
        if (const auto exporter = std::dynamic_pointer_cast<ExporterInput>(each.lock()))
          exporter->await_backlog_of(options().global_id(), signal);
  }

  bool joins_all() const { return !has_groups_; }
  otlp::ClientKeys client_keys() const override { return queues_.front()->client_keys(); }

 private:
  Result<> take(const otlp::Batch& batch) override {
    if (batch.empty()) return {};
    if (!has_groups_ || admit_group(batch.client.get()))
      return queues_[static_cast<size_t>(batch.signal)]->take(batch);
    metrics_.dropped(batch.signal, batch.items, "too_many_groups");
    if (batch.delivery) {
      batch.delivery->fail(
          {.code = StatusCode::internal,
           .message = "Permanent error: too many batcher metadata-value combinations",
           .is_permanent = true});
    }
    return {};
  }

  // Tells whether the values of the headers that keep telemetry apart are within the limit.
  bool admit_group(const otlp::ClientContext* client) {
    const MutexLock lock(mutex_);
    const size_t group = std::hash<std::string>()(otlp::encode_client(client, keys_));
    if (groups_.contains(group)) return true;
    if (groups_max_ > 0 && groups_.size() >= groups_max_) return false;
    // Without a limit, metadata combinations are only remembered for the cardinality metric.
    if (groups_max_ > 0 || groups_.size() < groups_counted_max) groups_.insert(group);
    metrics_.set_cardinality(groups_.size());
    return true;
  }

  BatchMetrics metrics_;
  std::array<std::unique_ptr<SignalQueue>, otlp::signal_count> queues_;
  std::atomic<bool> has_groups_ = false;
  Mutex mutex_;
  std::array<std::vector<std::weak_ptr<Consumer>>, otlp::signal_count> next_ GUARDED_BY(mutex_);
  otlp::ClientKeys keys_ GUARDED_BY(mutex_);
  std::set<size_t> groups_ GUARDED_BY(mutex_);  // Hashes of the metadata combinations.
  size_t groups_max_ GUARDED_BY(mutex_) = 0;
};

}  // namespace
}  // namespace alloy::otelcol::processor_batch

namespace alloy::otelcol {

// The batch processor's input also tells receivers that they may merge the batches they send.
template <>
class ProcessorInput<processor_batch::BatchProcessor> final : public JoiningConsumer,
                                                              public otlp::ReadsClient,
                                                              public LeadsToDestinations,
                                                              public RemovalListener,
                                                              public outgoing::LineRules {
 public:
  ProcessorInput(std::shared_ptr<processor_batch::BatchProcessor> processor,
                 const Services& services)
      : LineRules(services), processor_(std::move(processor)) {}
  // Batching changes no log line, so the processor announces no rules of its own.
  void announce_rules(const outgoing::RuleDigests& /*own*/,
                      const std::vector<ConsumerPointer>& next) {
    LineRules::announce_rules({}, next);
  }
  Result<> receive(const otlp::Batch& batch) override { return processor_->receive_input(batch); }
  otlp::ClientKeys client_keys() const override { return processor_->client_keys(); }
  void prepare_removal() override { processor_->prepare_removal(); }
  bool joins_all() const override { return processor_->joins_all(); }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const override {
    return processor_->destinations(signal);
  }
  std::string_view capsule_type_name() const override { return processor_->capsule_type_name(); }
  std::string capsule_display() const override { return processor_->capsule_display(); }

 private:
  const std::shared_ptr<processor_batch::BatchProcessor> processor_;
};

}  // namespace alloy::otelcol

namespace alloy {

extern constexpr ComponentType otelcol_processor_batch = {
    .name = "otelcol.processor.batch",
    .doc = "Combines telemetry into fewer, larger requests.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::processor_batch::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::processor_batch::BatchProcessor>>,
};

}  // namespace alloy
