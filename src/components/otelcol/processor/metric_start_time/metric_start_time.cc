// otelcol.processor.metric_start_time gives cumulative points the start time that they lack.
#include <cmath>

#include <fmt/format.h>

#include "base/mutex.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/series_steps.h"
#include "components/shared/cache_sweeps.h"
#include "signals/otlp/merge_points.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::metric_start_time {
namespace {

using otlp::Lazy;
using otlp::Metric;

constexpr uint64_t nanoseconds_of_millisecond = 1'000'000;

struct Arguments {
  std::string strategy = "true_reset_point";
  Duration gc_interval = 10min;
  std::string start_time_metric_regex;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::strategy>("strategy",
                               "true_reset_point, subtract_initial_point or start_time_metric."),
        optional<&T::gc_interval>("gc_interval", "How long to remember an inactive series."),
        optional<&T::start_time_metric_regex>(
            "start_time_metric_regex",
            "Name of the metric with the start time of the process, for `start_time_metric`."),
        required_block<&T::output>("output", "Components that receive the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (strategy != "true_reset_point" && strategy != "subtract_initial_point" &&
        strategy != "start_time_metric") {
      return fail(
          fmt::format("invalid strategy \"{}\", must be one of: true_reset_point, "
                      "subtract_initial_point, start_time_metric",
                      strategy));
    }
    if (gc_interval <= 0s) return fail("gc_interval must be greater than 0");
    return {};
  }
};

class MetricStartTime final : public Processor<Arguments> {
 public:
  explicit MetricStartTime(const Options& options)
      : Processor(options),
        started_(nanoseconds_of(std::floor(
            static_cast<double>(options.clock.wall().time_since_epoch().count()) / 1e9))),
        forgotten_(options.metrics.counter(
            "otelcol_processor_metric_start_time_streams_forgotten_total",
            "Series that were forgotten before their time because there are too many")) {}

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::metrics && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    const std::string& regex = arguments.start_time_metric_regex;
    std::optional<SearchExpression> start_metric;
    if (arguments.strategy == "start_time_metric") {
      TRY(start_metric,
          SearchExpression::create(regex.empty() ? "^process_start_time_seconds$" : regex));
    }
    const MutexLock lock(mutex_);
    arguments_ = arguments;
    start_metric_ = std::move(start_metric);
    return {};
  }

 private:
  static constexpr size_t series_max = 1'000'000;

  // The whole seconds are converted separately, as a double lacks the digits for nanoseconds.
  static uint64_t nanoseconds_of(double seconds) {
    if (!(seconds > 0) || seconds >= 1e10) return 0;
    const double whole = std::floor(seconds);
    return static_cast<uint64_t>(whole) * 1'000'000'000 +
           static_cast<uint64_t>((seconds - whole) * 1e9);
  }

  struct Series {
    uint64_t start = 0;
    std::string first;  // The encoded point to subtract; empty after a reset.
    std::string last;   // The last point as it was received, or empty.
    uint64_t time = 0;  // The time of the last point.

    size_t bytes() const { return first.size() + last.size(); }
  };

  Result<> take(const otlp::Batch& batch) override {
    otlp::Batch watched = batch;
    MutexLock lock(mutex_);
    const auto attempt = steps_.begin(watched, table_, options().clock.steady());
    EditedBatch edited(watched, options().clock);
    Result<> result = add_starts(batch, edited);
    lock.unlock();
    if (result) result = pass(std::move(edited));
    lock.lock();
    return steps_.end(attempt, std::move(result), table_, options().clock.steady());
  }

  void forget_stale() REQUIRES(mutex_) {
    table_.forget(options().clock.steady() - arguments_.gc_interval);
  }

  Result<> add_starts(const otlp::Batch& batch, EditedBatch& edited) REQUIRES(mutex_) {
    keys_ = SeriesKeys(sender_of(batch));
    forget_stale();
    std::optional<uint64_t> process_start;
    if (start_metric_) {
      TRY(edited.visit(ottl::Level::metric, [&](ottl::Context& context) -> Result<ottl::Verdict> {
        mutex_.assume_held();
        const Metric& metric = context.metric().read();
        if (!process_start && start_metric_->matches(metric.name)) {
          process_start = start_told_by(metric).value_or(started_);
        }
        return ottl::Verdict::keep;
      }));
    }
    TRY(edited.visit(ottl::Level::metric, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const Metric& metric = context.metric().read();
      otlp::visit_data(metric, [&](const auto& data) {
        mutex_.assume_held();
        if (metric.gauge.exists() || !adjusts(metric, data.read().temporality)) return;
        std::vector<bool> removed;
        for (const auto& point : data.read().points) {
          removed.push_back(!gets_start(context, metric, point, process_start.value_or(started_)));
        }
        if (std::ranges::find(removed, true) == removed.end()) return;
        size_t at = 0;
        data.edit().points.erase_if([&](const auto&) { return removed[at++]; });
      });
      return ottl::Verdict::keep;
    }));
    return {};
  }

  static std::optional<uint64_t> start_told_by(const Metric& metric) {
    const auto& points =
        metric.gauge.exists() ? metric.gauge.read().points : metric.sum.read().points;
    if (points.empty()) return std::nullopt;
    return nanoseconds_of(points.begin()->read().value.as_real());
  }

  bool adjusts(const Metric& metric, otlp::Temporality temporality) const REQUIRES(mutex_) {
    if (metric.summary.exists() || temporality == otlp::Temporality::cumulative) return true;
    return start_metric_ || (metric.sum.exists() && arguments_.strategy == "true_reset_point");
  }

  // Tells whether the series was reset between the two points.
  template <class Point>
  static bool is_reset(const Point& point, const Point& before) {
    if constexpr (requires { point.value; }) {
      return point.value.as_real() < before.value.as_real();
    } else {
      const auto sum_of = [](const Point& it) { return std::optional<double>(it.sum).value_or(0); };
      Point difference = point;
      return sum_of(point) < sum_of(before) || !otlp::subtract_from(difference, before);
    }
  }

  // Returns false for a series' first point if later values are counted from it.
  template <class Point>
  bool gets_start(const ottl::Context& context, const Metric& metric, const Lazy<Point>& point,
                  uint64_t process_start) REQUIRES(mutex_) {
    const uint64_t time = point.read().time_unix_nano;
    const uint64_t start = point.read().start_time_unix_nano;
    if (start != 0 && start != time) return true;
    const otlp::Digest key = keys_.of(context, metric, point.read().attributes);
    Series* const known =
        table_.find_or_replace(key, options().clock.steady(), series_max, forgotten_);
    // An untracked series is dropped if initial points are subtracted: its total would look like a
    // jump.
    if (known == nullptr) return arguments_.strategy != "subtract_initial_point";
    steps_.step(key, *known, {known->start, known->first, known->last, time});
    Series& series = *known;
    std::string now;
    point.append_to(now);
    if (series.last.empty()) {
      series.start = start_metric_ ? process_start : time;
      series.last = now;
      if (arguments_.strategy == "subtract_initial_point") {
        series.first = std::move(now);
        return false;
      }
    } else if (start_metric_ || (point.read().flags & otlp::no_recorded_value) == 0) {
      const std::string before = std::exchange(series.last, now);
      const Lazy<Point> current(now, context.scratch);
      if (is_reset(current.read(), Lazy<Point>(before, context.scratch).read())) {
        series.start = time - nanoseconds_of_millisecond;
        series.first.clear();
      }
      if (!series.first.empty()) subtract(point, series.first, context.scratch);
    }
    point.edit().start_time_unix_nano = series.start;
    return true;
  }

  // Subtracts the first point. The minimum and maximum stay, as they are unknown for the remainder.
  template <class Point>
  static void subtract(const Lazy<Point>& point, const std::string& first, Scratch& scratch) {
    const Point before = point.read();
    otlp::subtract_from(point.edit(), Lazy<Point>(first, scratch).read());
    if constexpr (requires { before.min; }) {
      point.edit().min = before.min;
      point.edit().max = before.max;
    }
  }

  const uint64_t started_;
  Counter& forgotten_;
  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  std::optional<SearchExpression> start_metric_ GUARDED_BY(mutex_);
  SeriesSteps<Series> steps_ GUARDED_BY(mutex_);
  SeriesKeys keys_ GUARDED_BY(mutex_);  // The series keys of the current batch.
  SeriesTable<Series> table_ GUARDED_BY(mutex_){options().services.find<MemoryBudget>()};
  const std::shared_ptr<void> sweeps_ = sweep_when_tight(options(), [this] {
    const MutexLock lock(mutex_);
    forget_stale();
  });
};

}  // namespace
}  // namespace alloy::otelcol::metric_start_time

namespace alloy {

extern constexpr ComponentType otelcol_processor_metric_start_time = {
    .name = "otelcol.processor.metric_start_time",
    .doc = "Adds missing start times to cumulative metrics.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::metric_start_time::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::metric_start_time::MetricStartTime>>,
};

}  // namespace alloy
