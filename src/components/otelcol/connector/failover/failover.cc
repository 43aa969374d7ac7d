// otelcol.connector.failover sends telemetry to the first of its levels that delivers. It is built
// like an exporter whose backend is the levels: what waits is in its queue, not in theirs, so any
// level can get it.
#include <algorithm>

#include "components/otelcol/connector/failover/levels.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/processing/data_error.h"
#include "components/shared/outgoing/storage/line_rules.h"

namespace alloy::otelcol::connector_failover {
namespace {

struct LevelArguments {
  OutputArguments output;

  static constexpr auto schema() {
    return fields(required_block<&LevelArguments::output>(
        "output", "Components that receive the telemetry. The level is down if one of them is."));
  }
  bool operator==(const LevelArguments&) const = default;
};

struct Arguments {
  Duration retry_interval = 10min;
  std::vector<std::string> error_contains;
  std::vector<LevelArguments> levels;
  std::optional<SendingQueueArguments> sending_queue;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::retry_interval>("retry_interval",
                                     "How often a level that is down is tried again while a later "
                                     "one delivers."),
        optional<&T::error_contains>("error_contains",
                                     "If set, only an error that contains one of these texts, in "
                                     "any case, leads to the next level."),
        required_blocks<&T::levels>("priority_level", "Levels, of which the first is preferred."),
        block<&T::sending_queue>("sending_queue", "The queue in which telemetry waits."));
  }
  Result<> validate() const {
    if (retry_interval <= 0s) return fail("retry_interval must be positive", ErrorKind::invalid);
    if (std::ranges::any_of(error_contains, &std::string::empty))
      return fail("error_contains must not have an empty text", ErrorKind::invalid);
    for (const LevelArguments& level : levels) {
      if (level.output == OutputArguments())
        return fail("each priority_level needs a component in its output", ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

// Batch processors after the connector don't merge batches, so by default its own queue does.
SignalQueue::Settings queue_settings_of(const Arguments& arguments) {
  SendingQueueArguments queue =
      arguments.sending_queue.value_or(SendingQueueArguments{.queue_size = 10'000});
  if (!queue.batch && queue.enabled && !queue.wait_for_result) queue.batch.emplace();
  return {.queue = queue,
          .retry = {.enabled = queue.enabled, .initial_interval = 500ms, .max_interval = 5s},
          .sender = nullptr,
          .endpoint = "any level"};
}

class FailoverInput final : public Consumer,
                            public otlp::ReadsClient,
                            public LeadsToDestinations,
                            public outgoing::LineRules {
 public:
  explicit FailoverInput(const Options& options)
      : LineRules(options.services), options_(options), queues_(options, "failover") {}

  void configure(const Arguments& arguments) {
    std::vector<ConsumerPointer> next;
    for (const LevelArguments& level : arguments.levels)
      next.insert(next.end(), level.output.logs.begin(), level.output.logs.end());
    announce_rules({}, next);
    Levels::Settings wanted{.retry_interval = arguments.retry_interval,
                            .error_contains = arguments.error_contains,
                            .has_queue = queue_settings_of(arguments).queue.enabled};
    for (const LevelArguments& level : arguments.levels) wanted.outputs.push_back(level.output);
    const MutexLock lock(mutex_);
    if (levels_) levels_->forget_state();
    levels_ = std::make_shared<Levels>(options_, std::move(wanted));
    settings_ = queue_settings_of(arguments);
    settings_.sender = levels_;
    settings_.destinations = std::bind_front(&Levels::destinations, levels_);
    queues_.configure(settings_);
  }

  Result<> receive(const otlp::Batch& batch) override {
    if (!levels()->has(batch.signal)) return data_error(batch, "telemetry type is not supported");
    if (batch.client && !(batch.client->metadata.empty() && batch.client->authenticated.empty()))
      follow_client_keys();
    return queues_.receive(batch);
  }
  otlp::ClientKeys client_keys() const override { return levels()->client_keys(); }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const override {
    return queues_.destinations(signal);
  }
  std::string capsule_display() const override { return queues_.capsule_display(); }
  Task<> run(StopToken stop) {
    co_await queues_.run(std::move(stop));
    const MutexLock lock(mutex_);
    has_ended_ = true;
  }

 private:
  std::shared_ptr<const Levels> levels() const {
    const MutexLock lock(mutex_);
    return levels_;
  }

  // The queues store only the headers that the levels use, which a reload can change without
  // touching this component.
  void follow_client_keys() {
    if (client_keys() == queues_.client_keys()) return;
    const MutexLock lock(mutex_);
    if (!has_ended_) queues_.configure(settings_);
  }

  const Options options_;
  ExporterInput queues_;
  mutable Mutex mutex_;
  std::shared_ptr<Levels> levels_ GUARDED_BY(mutex_);
  SignalQueue::Settings settings_ GUARDED_BY(mutex_);
  bool has_ended_ GUARDED_BY(mutex_) = false;
};

class Failover final : public ComponentWith<Arguments, ConsumerExports> {
 public:
  explicit Failover(Options options)
      : ComponentWith(std::move(options)),
        input_(std::make_shared<FailoverInput>(this->options())) {}

  Result<> update(Arguments arguments) override {
    input_->configure(arguments);
    set_exports({.input = input_});
    return {};
  }
  Task<> run(StopToken stop) override { return input_->run(std::move(stop)); }

 private:
  const std::shared_ptr<FailoverInput> input_;
};

}  // namespace
}  // namespace alloy::otelcol::connector_failover

namespace alloy {

extern constexpr ComponentType otelcol_connector_failover = {
    .name = "otelcol.connector.failover",
    .doc = "Sends telemetry, and what has waited, to the first of several backends that works.",
    .stability = Stability::experimental,
    .is_ours = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::connector_failover::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::connector_failover::Failover>,
};

}  // namespace alloy
