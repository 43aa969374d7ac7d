// otelcol.processor.interval passes on only the last point of each series in an interval.

#include "base/memory/memory_share.h"
#include "base/mutex.h"
#include "components/otelcol/processor/interval/last_points.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flushing_processor.h"

namespace alloy::otelcol::interval {
namespace {

using otlp::Metric;

struct PassthroughArguments {
  bool gauge = false;
  bool summary = false;

  static constexpr auto schema() {
    using T = PassthroughArguments;
    return fields(optional<&T::gauge>("gauge", "Whether gauges pass through at once."),
                  optional<&T::summary>("summary", "Whether summaries pass through at once."));
  }
  bool operator==(const PassthroughArguments&) const = default;
};

struct Arguments {
  Duration interval = 1min;
  PassthroughArguments passthrough;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::interval>("interval", "How often to pass on the collected points."),
                  block<&T::passthrough>("passthrough", "What to pass through at once."),
                  required_block<&T::output>("output", "Components that receive the metrics."),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (interval > 0s) return {};
    return fail("interval must be greater than 0");
  }
};

class Interval final : public FlushingProcessor<Arguments> {
 public:
  using FlushingProcessor::FlushingProcessor;

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::metrics && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    const MutexLock lock(mutex_);
    arguments_ = arguments;
    arguments_.output = {};
    return {};
  }

 private:
  Duration interval() override {
    const MutexLock lock(mutex_);
    return arguments_.interval;
  }

  bool is_kept(const Metric& metric) const REQUIRES(mutex_) {
    if (metric.gauge.exists()) return !arguments_.passthrough.gauge;
    if (metric.summary.exists()) return !arguments_.passthrough.summary;
    bool is_cumulative = false;
    otlp::visit_data(metric, [&](const auto& data) {
      is_cumulative = data.read().temporality == otlp::Temporality::cumulative;
    });
    return is_cumulative && (!metric.sum.exists() || metric.sum.read().is_monotonic);
  }

  // Points for which there is no room pass at once.
  Result<> hold(const otlp::Batch& batch) override {
    const std::string sender = otlp::with_withheld(sender_of(batch), batch.client.get());
    EditedBatch edited(batch, options().clock);
    MutexLock lock(mutex_);
    points_.begin_batch(sender);
    TRY(edited.visit(
        ottl::Level::metric,
        [&](ottl::Context& context) -> Result<ottl::Verdict> {
          mutex_.assume_held();
          const Metric& metric = context.metric().read();
          if (!is_kept(metric)) return ottl::Verdict::keep;
          points_.begin_metric(context);
          bool is_empty = true;
          otlp::visit_data(metric, [&](const auto& data) {
            data.edit().points.erase_if([&](const auto& point) {
              mutex_.assume_held();
              return points_.keep(point.read().attributes, point.read().time_unix_nano,
                                  point.encoded());
            });
            is_empty = data.read().points.empty();
          });
          return is_empty ? ottl::Verdict::remove : ottl::Verdict::keep;
        },
        ottl::Hollow::remove));
    lock.unlock();
    return pass(std::move(edited));
  }

  void flush(Flush) override {
    MutexLock lock(mutex_);
    LastPoints points = std::exchange(points_, LastPoints(bytes_max()));
    lock.unlock();
    points.pass_on([this](const std::string& sender, otlp::Part metrics) {
      send(std::move(metrics.encoded), metrics.items, sender);
    });
  }

  size_t bytes_max() const {
    return bytes_of_share(options().services.find<MemoryBudget>(),
                          {.parts = 3, .bytes_max = LastPoints::bytes_max});
  }

  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  LastPoints points_ GUARDED_BY(mutex_){bytes_max()};
};

}  // namespace
}  // namespace alloy::otelcol::interval

namespace alloy {

extern constexpr ComponentType otelcol_processor_interval = {
    .name = "otelcol.processor.interval",
    .doc = "Passes on only the last point of each series per interval.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::interval::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::interval::Interval>>,
};

}  // namespace alloy
