// otelcol.processor.deltatocumulative adds up the deltas of each series.

#include <set>

#include <fmt/format.h>

#include "base/mutex.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/series_forks.h"
#include "components/otelcol/shared/processing/series_owners.h"
#include "components/shared/cache_sweeps.h"
#include "signals/otlp/merge_points.h"

namespace alloy::otelcol::deltatocumulative {
namespace {

using otlp::Lazy;
using otlp::Metric;

struct Arguments {
  Duration max_stale = 5min;
  int64_t max_streams = INT64_MAX;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::max_stale>("max_stale", "How long to remember an inactive series."),
        optional<&T::max_streams>("max_streams",
                                  "Maximum number of series; points of further ones are dropped."),
        required_block<&T::output>("output", "Components that receive the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (max_stale <= 0s)
      return fail("max_stale must be a positive duration (got " + format_duration(max_stale) + ")");
    if (max_streams < 0) {
      return fail(
          fmt::format("max_streams must be a positive number or zero (got {})", max_streams));
    }
    return {};
  }
};

struct Total : LastPoint {
  uint64_t start_time = 0;
  uint64_t late_points = 0;
};

struct Times {
  uint64_t start = 0;
  uint64_t end = 0;
};

class DeltaToCumulative final : public Processor<Arguments> {
 public:
  explicit DeltaToCumulative(const Options& options)
      : Processor(options),
        tracked_(options.metrics.gauge("otelcol_deltatocumulative_streams_tracked",
                                       "number of streams tracked")),
        limit_(options.metrics.gauge("otelcol_deltatocumulative_streams_limit",
                                     "upper limit of tracked streams")),
        max_stale_(
            options.metrics.gauge("otelcol_deltatocumulative_streams_max_stale_seconds",
                                  "duration after which streams inactive streams are dropped")),
        points_(options.metrics.counter(points_name, points_help)) {}

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::metrics && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    const MutexLock lock(mutex_);
    arguments_ = arguments;
    limit_.set(static_cast<double>(arguments.max_streams));
    max_stale_.set(static_cast<double>(arguments.max_stale / 1s));
    return {};
  }

 private:
  static constexpr int64_t buckets_max = 160;  // The limit for exponential histograms.
  static constexpr auto* points_name = "otelcol_deltatocumulative_datapoints_total";
  static constexpr auto* points_help =
      "total number of datapoints processed. may have 'error' attribute, if processing failed";

  // The lock lasts until the batch is passed on, so that totals go on in the order of their making.
  Result<> take(const otlp::Batch& batch) override {
    const MutexLock lock(mutex_);
    return forks_.attempt(batch, outputs(), table_, [this](const otlp::Batch& watched) {
      mutex_.assume_held();
      return pass_totals(watched);
    });
  }

  void forget_stale() REQUIRES(mutex_) {
    table_.forget(options().clock.steady() - arguments_.max_stale);
  }

  Result<> pass_totals(const otlp::Batch& batch) REQUIRES(mutex_) {
    EditedBatch edited(batch, options().clock);
    keys_ = SeriesKeys(sender_of(batch), owners_.follow(outputs()).number);
    forget_stale();
    TRY(edited.visit(
        ottl::Level::metric,
        [&](ottl::Context& context) -> Result<ottl::Verdict> {
          const Metric& metric = context.metric().read();
          ottl::Verdict verdict = ottl::Verdict::keep;
          otlp::visit_data(metric, [&](const auto& data) {
            if constexpr (!std::is_same_v<std::remove_cvref_t<decltype(data)>,
                                          Lazy<otlp::Summary>>) {
              if (otlp::temporality_of(metric) != otlp::Temporality::delta) return;
              auto& changed = data.edit();
              changed.temporality = otlp::Temporality::cumulative;
              changed.points.erase_if([&](auto& point) {
                mutex_.assume_held();
                return !becomes_total(context, metric, point);
              });
              if (changed.points.empty()) verdict = ottl::Verdict::remove;
            }
          });
          return verdict;
        },
        ottl::Hollow::remove));
    tracked_.set(static_cast<double>(table_.size()));
    return pass(std::move(edited));
  }

  void count_error(std::string_view error) {
    const FlowMeaning meaning =
        flow::lost(flow::metrics, error == "limit" ? "too_many_series" : "out_of_order");
    options()
        .metrics.counter(points_name, points_help, meaning, {{"error", std::string(error)}})
        .add();
  }

  template <class Point>
  static bool add_total(Point& sum, const Point& total, Scratch& scratch) {
    return otlp::add_to(sum, total, scratch);
  }

  // Two buckets that lie far apart have many empty ones between them until they are joined, so
  // that memory must not last for the whole batch.
  static bool add_total(otlp::ExponentialHistogramDataPoint& sum,
                        const otlp::ExponentialHistogramDataPoint& total, Scratch& scratch) {
    Scratch brief;
    otlp::limit_buckets(sum, 8 * buckets_max, brief);
    otlp::add_to(sum, total, brief, 8 * buckets_max);
    otlp::limit_buckets(sum, buckets_max, brief);
    for (auto* const buckets : {&sum.positive.edit(), &sum.negative.edit()}) {
      for (const uint64_t count : std::exchange(buckets->bucket_counts, {}))
        buckets->bucket_counts.push_back(scratch, count);
    }
    return true;
  }

  template <class Point>
  static bool add_earlier(Lazy<Point>& point, std::string_view total, Scratch& scratch) {
    const Lazy<Point> earlier(scratch.keep(total), scratch);
    Point sum = point.read();
    if (!add_total(sum, earlier.read(), scratch)) return false;
    sum.start_time_unix_nano = earlier.read().start_time_unix_nano;
    point.edit() = sum;
    return true;
  }

  // A tiny point can get all buckets of its total, so they are only kept encoded, to save memory.
  bool add_earlier(Lazy<otlp::ExponentialHistogramDataPoint>& point, std::string_view total,
                   Scratch& scratch) REQUIRES(mutex_) {
    using Point = otlp::ExponentialHistogramDataPoint;
    of_point_.reset();
    Lazy<Point> sum(point.encoded(), of_point_);
    if (!add_earlier<Point>(sum, total, of_point_)) return false;
    std::string encoded;
    sum.append_to(encoded);
    point = Lazy<Point>(scratch.keep(std::string_view(encoded)), scratch);
    return true;
  }

  // Returns false if the point can't be added to its total, and is dropped.
  template <class Point>
  bool becomes_total(const ottl::Context& context, const Metric& metric, Lazy<Point>& point)
      REQUIRES(mutex_) {
    const otlp::Digest key = keys_.of(context, metric, point.read().attributes);
    Total* total = table_.find_or_add(key, options().clock.steady(),
                                      static_cast<size_t>(arguments_.max_streams));
    const uint64_t time = point.read().time_unix_nano;
    total = forks_.choose(key, total, time);
    if (total == nullptr) {
      count_error("limit");
      return false;
    }
    Times times{point.read().start_time_unix_nano, time};
    const bool was_refused = !refused_.empty() && refused_.erase({time, key}) > 0;
    if (!total->encoded.empty()) {
      // A resent point that later points have overtaken is added to the next total.
      if (was_refused && time < total->time) {
        of_point_.reset();
        const Lazy<Point> earlier(of_point_.keep(std::string_view(total->encoded)), of_point_);
        if (!add_total(earlier.edit(), point.read(), of_point_)) count_error("delta.ErrOutOfOrder");
        step(key, *total, earlier,
             {earlier.read().start_time_unix_nano, earlier.read().time_unix_nano}, time);
        return false;
      }
      if (point.read().start_time_unix_nano < total->start_time) {
        count_error("delta.ErrOlderStart");
        return false;
      }
      if (time <= total->time) {
        count_error("delta.ErrOutOfOrder");
        return false;
      }
      if (add_earlier(point, total->encoded, context.scratch)) times.start = total->start_time;
    }
    step(key, *total, point, times, time);
    return true;
  }

  template <class Point>
  void step(const otlp::Digest& key, Total& total, const Lazy<Point>& next_total, Times times,
            uint64_t point_time) REQUIRES(mutex_) {
    Total next;
    next.time = times.end;
    next.start_time = times.start;
    next.late_points = total.late_points + (point_time < next.time ? 1 : 0);
    next_total.append_to(next.encoded);
    forks_.step(key, total, std::move(next), point_time);
    points_.add();
  }

  void note_refused(const SeriesSteps<Total>::Step& step) {
    constexpr size_t points_max = 100'000;
    mutex_.assume_held();
    refused_.emplace(step.point_time, step.key);
    if (refused_.size() > points_max) refused_.erase(refused_.begin());
  }

  Gauge& tracked_;
  Gauge& limit_;
  Gauge& max_stale_;
  Counter& points_;
  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  SeriesForks<Total> forks_ GUARDED_BY(mutex_){
      options(), SeriesSteps<Total>([this](const auto& step) { note_refused(step); })};
  // The points of refused batches, which no total includes, each as its time and series key.
  std::set<std::pair<uint64_t, otlp::Digest>> refused_ GUARDED_BY(mutex_);
  Scratch of_point_ GUARDED_BY(mutex_){4 << 10};
  SeriesOwners owners_ GUARDED_BY(mutex_){options()};
  SeriesKeys keys_ GUARDED_BY(mutex_);  // The series keys of the current batch.
  // The last total that was passed on for each series.
  SeriesTable<Total> table_ GUARDED_BY(mutex_){options().services.find<MemoryBudget>()};
  const std::shared_ptr<void> sweeps_ = sweep_when_tight(options(), [this] {
    // Skip the sweep if a batch holds the lock: it may hold it long, and drops stale series itself.
    if (!mutex_.try_lock()) return;
    const MutexLock lock(mutex_, std::adopt_lock);
    forget_stale();
  });
};

}  // namespace
}  // namespace alloy::otelcol::deltatocumulative

namespace alloy {

extern constexpr ComponentType otelcol_processor_deltatocumulative = {
    .name = "otelcol.processor.deltatocumulative",
    .doc = "Adds up the deltas of each series.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::deltatocumulative::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::deltatocumulative::DeltaToCumulative>>,
};

}  // namespace alloy
