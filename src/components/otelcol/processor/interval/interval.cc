// otelcol.processor.interval passes on only the last point of each series in an interval.
#include <mutex>

#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flushing_processor.h"
#include "components/otelcol/shared/processing/regroup.h"
#include "components/otelcol/shared/processing/series_table.h"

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
    const std::lock_guard lock(mutex_);
    arguments_ = arguments;
    return {};
  }

 private:
  // Points of further series pass at once.
  static constexpr size_t series_max = 1'000'000;

  struct Kept {
    uint64_t time = 0;
    std::string encoded;  // A whole batch with this one point.
  };

  Duration interval() override {
    const std::lock_guard lock(mutex_);
    return arguments_.interval;
  }

  bool is_kept(const Metric& metric) const {
    if (metric.gauge.exists()) return !arguments_.passthrough.gauge;
    if (metric.summary.exists()) return !arguments_.passthrough.summary;
    bool is_cumulative = false;
    otlp::visit_data(metric, [&](const auto& data) {
      is_cumulative = data.read().temporality == otlp::Temporality::cumulative;
    });
    return is_cumulative && (!metric.sum.exists() || metric.sum.read().is_monotonic);
  }

  Result<> take(const otlp::Batch& batch) override {
    EditedBatch edited(batch, options().clock);
    std::unique_lock lock(mutex_);
    TRY(edited.visit(
        ottl::Level::metric,
        [this](ottl::Context& context) -> Result<ottl::Verdict> {
          const Metric& metric = context.metric().read();
          if (!is_kept(metric)) return ottl::Verdict::keep;
          bool is_empty = true;
          otlp::visit_data(metric, [&](const auto& data) {
            data.edit().points.erase_if(
                [&](const auto& point) { return keep(context, metric, data, point); });
            is_empty = data.read().points.empty();
          });
          return is_empty ? ottl::Verdict::remove : ottl::Verdict::keep;
        },
        ottl::Hollow::remove));
    lock.unlock();
    return pass(edited.result());
  }

  // False if there is no room for the series.
  bool keep(const ottl::Context& context, const Metric& metric, const auto& data,
            const auto& point) {
    Kept* kept = table_.find_or_add(series_key(context, metric, point.read().attributes),
                                    options().clock.steady(), series_max);
    if (kept == nullptr) return false;
    if (!kept->encoded.empty() && point.read().time_unix_nano <= kept->time) return true;
    Regrouped<Metric> single(context.scratch);
    single.add_point(single.scope_for(context), metric, data, point);
    kept->time = point.read().time_unix_nano;
    kept->encoded = single.encoded();
    return true;
  }

  void flush(bool /*is_end*/) override {
    std::string all;  // Batches one after another are one batch.
    {
      const std::lock_guard lock(mutex_);
      table_.for_each([&](const Kept& kept) { all += kept.encoded; });
      table_.clear();
    }
    if (all.empty()) return;
    Scratch scratch;
    const otlp::Batch batch{.signal = otlp::Signal::metrics, .encoded = all, .delivery = nullptr};
    EditedBatch whole(batch, options().clock);
    Regrouped<Metric> regrouped(scratch);
    size_t points = 0;
    const auto joined =
        whole.visit(ottl::Level::metric, [&](ottl::Context& context) -> Result<ottl::Verdict> {
          const Metric& metric = context.metric().read();
          otlp::visit_data(metric, [&](const auto& data) {
            for (const auto& point : data.read().points) {
              regrouped.add_point(regrouped.scope_for(context), metric, data, point);
              ++points;
            }
          });
          return ottl::Verdict::keep;
        });
    if (joined) pass_metrics(regrouped.encoded(), points);
  }

  std::mutex mutex_;  // Guards everything below.
  Arguments arguments_;
  SeriesTable<Kept> table_;
};

}  // namespace
}  // namespace alloy::otelcol::interval

namespace alloy {

extern constexpr ComponentType otelcol_processor_interval = {
    .name = "otelcol.processor.interval",
    .doc = "Passes on only the last point of each series per interval.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::interval::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::interval::Interval>>,
};

}  // namespace alloy
