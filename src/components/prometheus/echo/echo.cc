// prometheus.echo shows the metrics that it receives in the program's log.

#include "base/mutex.h"
#include "component/component.h"
#include "signals/metrics_receiver.h"
#include "wire/exposition_writer.h"

namespace alloy::prometheus::echo {
namespace {

struct Arguments {
  std::string format = "text";

  static constexpr auto schema() {
    return fields(
        optional<&Arguments::format>("format", "Format of the metrics: text or openmetrics."));
  }
};

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the metrics to print."));
  }
};

class Receiver final : public MetricsReceiver, public CountTolerance {
 public:
  Receiver(const SeriesStore& store, Logger logger) : store_(store), logger_(std::move(logger)) {}

  void set_format(std::string format) {
    const MutexLock lock(mutex_);
    format_ = std::move(format);
  }
  Result<> receive(const MetricBatch& batch) override;
  bool takes_inexact_counts() override { return true; }
  std::string_view capsule_type_name() const override { return "storage.Appendable"; }
  double samples_count() const { return samples_.value(); }

 private:
  const SeriesStore& store_;
  const Logger logger_;
  // Unregistered, since a sender may keep this receiver longer than the registry.
  Counter samples_;
  Mutex mutex_;
  std::string format_ GUARDED_BY(mutex_);
};

Result<> Receiver::receive(const MetricBatch& batch) {
  samples_.add(static_cast<double>(batch.samples.size() + batch.histograms.size()));
  if (!logger_.is_enabled(LogLevel::info)) return {};
  std::string format;
  {
    const MutexLock lock(mutex_);
    format = format_;
  }
  auto style = exposition::Dialect::prometheus;
  if (format == "openmetrics") {
    style = exposition::Dialect::open_metrics;
  } else if (format != "text" && !format.empty()) {
    logger_.warn("unknown format, using text", {{"format", format}});
  }
  std::string text;
  // The log truncates a value at half of this size, and says so.
  constexpr size_t text_bytes_max = 2 << 20;
  wire::write_exposition(text, batch, store_, style, text_bytes_max);
  logger_.info("received metrics", {{"metrics", text}});
  return {};
}

class Echo final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(Arguments arguments) override;

 private:
  std::shared_ptr<Receiver> receiver_;
};

Result<> Echo::update(Arguments arguments) {
  if (receiver_ == nullptr) {
    const auto& store = options().services.get<SeriesStore>();
    receiver_ = std::make_shared<Receiver>(store, logger());
    options().metrics.function("prometheus_echo_samples_total", "Samples that have arrived here.",
                               MetricType::counter, flow::out(flow::metrics),
                               [receiver = receiver_] { return receiver->samples_count(); });
  }
  receiver_->set_format(std::move(arguments.format));
  set_exports({.receiver = receiver_});
  return {};
}

}  // namespace
}  // namespace alloy::prometheus::echo

namespace alloy {

extern constexpr ComponentType prometheus_echo = {
    .name = "prometheus.echo",
    .doc = "Prints the metrics that it receives to the program's log.",
    .arguments = &schema_of<prometheus::echo::Arguments>,
    .exports = &schema_of<prometheus::echo::Exports>,
    .create = create<prometheus::echo::Echo>,
};

}  // namespace alloy
