// otelcol.processor.cumulativetodelta turns cumulative sums and histograms into deltas.
#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "base/mutex.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/series_forks.h"
#include "components/otelcol/shared/processing/series_owners.h"
#include "components/shared/cache_sweeps.h"
#include "signals/otlp/merge_points.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::cumulativetodelta {
namespace {

using otlp::Lazy;
using otlp::Metric;
using otlp::MetricType;

struct MetricChoice {
  std::vector<std::string> metrics;
  std::string match_type;
  std::vector<std::string> metric_types;

  static constexpr auto schema() {
    using T = MetricChoice;
    return fields(
        optional<&T::metrics>("metrics", "Names of metrics, or regular expressions."),
        optional<&T::match_type>("match_type", "How to compare the names: strict or regexp."),
        optional<&T::metric_types>("metric_types", "Types of metrics: sum or histogram."));
  }
  bool operator==(const MetricChoice&) const = default;
};

struct Arguments {
  Duration max_staleness = 0s;
  std::string initial_value = "auto";
  std::optional<MetricChoice> include;
  std::optional<MetricChoice> exclude;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::max_staleness>("max_staleness",
                                    "How long to remember an inactive series; 0 means one hour."),
        optional<&T::initial_value>(
            "initial_value",
            "What to do with the first point of a series: `keep`, `drop`, or `auto`, which keeps "
            "it if the series began after the component."),
        block<&T::include>("include", "Selects the metrics to convert; all by default."),
        block<&T::exclude>("exclude", "Selects metrics that stay unchanged."),
        required_block<&T::output>("output", "Components that receive the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (max_staleness < 0s) {
      return fail(fmt::format("max_staleness must be a non-negative duration (got {})",
                              format_duration(max_staleness)));
    }
    if (initial_value != "auto" && initial_value != "keep" && initial_value != "drop") {
      return fail(R"(initial_value must be one of "auto", "keep", "drop")");
    }
    const auto fails = [this](const auto& check) {
      return (include && check(*include)) || (exclude && check(*exclude));
    };
    if (fails(
            [](const MetricChoice& it) { return !it.metrics.empty() && it.match_type.empty(); })) {
      return fail("match_type must be set if metrics are supplied");
    }
    if (fails(
            [](const MetricChoice& it) { return it.metrics.empty() && !it.match_type.empty(); })) {
      return fail("metrics must be supplied if match_type is set");
    }
    if (fails([](const MetricChoice& it) {
          return !it.match_type.empty() && it.match_type != "strict" && it.match_type != "regexp";
        })) {
      return fail(R"(match_type must be one of "strict" and "regexp")");
    }
    if (fails([](const MetricChoice& it) {
          return std::ranges::any_of(it.metric_types, [](const std::string& type) {
            return type != "sum" && type != "histogram" && type != "exponentialhistogram";
          });
        })) {
      return fail(R"(metric_types must be one of "sum" and "histogram")");
    }
    return {};
  }
};

class Chooser {
 public:
  static Result<Chooser> create(const MetricChoice& choice) {
    Chooser chooser;
    chooser.choice_ = choice;
    if (choice.match_type != "regexp") return chooser;
    for (const std::string& metric : choice.metrics) {
      TRY(SearchExpression expression, SearchExpression::create(metric));
      chooser.expressions_.push_back(std::move(expression));
    }
    return chooser;
  }
  bool chooses(const Metric& metric) const {
    const MetricType type = otlp::type_of(metric);
    const std::string_view name = type == MetricType::sum         ? "sum"
                                  : type == MetricType::histogram ? "histogram"
                                                                  : "exponentialhistogram";
    const bool has_type =
        choice_.metric_types.empty() ||
        std::ranges::find(choice_.metric_types, name) != choice_.metric_types.end();
    if (!has_type || choice_.metrics.empty()) return has_type;
    if (expressions_.empty()) {
      return std::ranges::find(choice_.metrics, metric.name) != choice_.metrics.end();
    }
    return std::ranges::any_of(
        expressions_, [&](const SearchExpression& each) { return each.matches(metric.name); });
  }

 private:
  MetricChoice choice_;
  std::vector<SearchExpression> expressions_;
};

struct Settings {
  Arguments arguments;
  std::optional<Chooser> include;
  std::optional<Chooser> exclude;
};

const char* label_of(MetricType type) {
  return type == MetricType::sum         ? "sum"
         : type == MetricType::histogram ? "histogram"
                                         : "exponential_histogram";
}

class CumulativeToDelta final : public Processor<Arguments> {
 public:
  explicit CumulativeToDelta(const Options& options)
      : Processor(options),
        started_(static_cast<uint64_t>(options.clock.wall().time_since_epoch().count())),
        tracked_(options.metrics.gauge("otelcol_processor_cumulativetodelta_streams_tracked",
                                       "Series whose last point is remembered")),
        forgotten_(options.metrics.counter(
            "otelcol_processor_cumulativetodelta_streams_forgotten_total",
            "Series that were forgotten before their time because there are too many")) {}

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::metrics && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    auto settings = std::make_shared<Settings>();
    settings->arguments = arguments;
    if (arguments.include) {
      TRY(settings->include, Chooser::create(*arguments.include));
    }
    if (arguments.exclude) {
      TRY(settings->exclude, Chooser::create(*arguments.exclude));
    }
    const MutexLock lock(mutex_);
    settings_ = std::move(settings);
    return {};
  }

 private:
  static constexpr size_t series_max = 1'000'000;

  // The lock lasts until the batch is passed on, so that no other builds on points that are then
  // refused.
  Result<> take(const otlp::Batch& batch) override {
    const MutexLock lock(mutex_);
    return forks_.attempt(batch, outputs(), table_, [this](const otlp::Batch& watched) {
      mutex_.assume_held();
      return pass_differences(watched);
    });
  }

  void forget_stale() REQUIRES(mutex_) {
    const Duration staleness = settings_ != nullptr ? settings_->arguments.max_staleness : 0s;
    table_.forget(options().clock.steady() - (staleness > 0s ? staleness : Duration(1h)));
  }

  Result<> pass_differences(const otlp::Batch& batch) REQUIRES(mutex_) {
    EditedBatch edited(batch, options().clock);
    keys_ = SeriesKeys(sender_of(batch), owners_.follow(outputs()).number);
    forget_stale();
    TRY(edited.visit(
        ottl::Level::metric,
        [&](ottl::Context& context) -> Result<ottl::Verdict> {
          mutex_.assume_held();
          const Metric& metric = context.metric().read();
          const bool is_chosen = (!settings_->include || settings_->include->chooses(metric)) &&
                                 !(settings_->exclude && settings_->exclude->chooses(metric));
          if (!is_chosen) return ottl::Verdict::keep;
          ottl::Verdict verdict = ottl::Verdict::keep;
          otlp::visit_data(metric, [&](const auto& data) {
            mutex_.assume_held();
            if constexpr (!std::is_same_v<std::remove_cvref_t<decltype(data)>,
                                          Lazy<otlp::Summary>>) {
              if (otlp::temporality_of(metric) != otlp::Temporality::cumulative) return;
              if (metric.sum.exists() ? !data.read().is_monotonic : data.read().points.empty()) {
                return;
              }
              convert(context, metric, data);
              if (data.read().points.empty()) verdict = ottl::Verdict::remove;
            }
          });
          return verdict;
        },
        ottl::Hollow::remove));
    tracked_.set(static_cast<double>(table_.size()));
    return pass(std::move(edited));
  }

  void convert(const ottl::Context& context, const Metric& metric, const auto& data)
      REQUIRES(mutex_) {
    auto& changed = data.edit();
    changed.temporality = otlp::Temporality::delta;
    changed.points.erase_if([&](const auto& point) {
      mutex_.assume_held();
      if ((point.read().flags & otlp::no_recorded_value) != 0) return true;
      if constexpr (requires { point.read().value; }) {
        if (std::isnan(point.read().value.as_real())) return false;
      }
      const auto made = make_difference(context, metric, point);
      if (!made) count_dropped(otlp::type_of(metric), made.error());
      return !made;
    });
    count_converted(otlp::type_of(metric), changed.points.size());
  }

  void count_converted(MetricType type, size_t points) REQUIRES(mutex_) {
    Counter*& counter = converted_[type];
    if (counter == nullptr) {
      counter = &options().metrics.counter("otelcol_processor_cumulativetodelta_datapoints_total",
                                           "Points that became differences",
                                           {{"metric_type", label_of(type)}});
    }
    counter->add(static_cast<double>(points));
  }

  void count_dropped(MetricType type, std::string_view reason) REQUIRES(mutex_) {
    Counter*& counter = dropped_[{type, reason}];
    if (counter == nullptr) {
      counter = &options().metrics.counter(
          "otelcol_processor_cumulativetodelta_datapoints_dropped_total",
          "Points that gave no difference: the first of a series, or after a reset",
          reason == "no_room" ? flow::lost(flow::metrics, "too_many_series")
                              : flow::left_out(flow::metrics),
          {{"metric_type", label_of(type)}, {"reason", std::string(reason)}});
    }
    counter->add();
  }

  // A restarted process begins new series, with another start.
  template <class Point>
  otlp::Digest key_of(const ottl::Context& context, const Metric& metric, const Point& point)
      REQUIRES(mutex_) {
    otlp::Digest key = keys_.of(context, metric, point.attributes);
    key.add(point.start_time_unix_nano);
    if constexpr (requires { point.value; }) key.add(static_cast<uint64_t>(point.value.kind));
    return key;
  }

  // Converts a point to a delta. The error is a string literal for the label `reason`.
  template <class Point>
  std::expected<void, std::string_view> make_difference(const ottl::Context& context,
                                                        const Metric& metric,
                                                        const Lazy<Point>& point) REQUIRES(mutex_) {
    const otlp::Digest key = key_of(context, metric, point.read());
    const uint64_t time = point.read().time_unix_nano;
    LastPoint* const known = forks_.choose(
        key, table_.find_or_replace(key, options().clock.steady(), series_max, forgotten_), time);
    if (known == nullptr) return std::unexpected("no_room");
    LastPoint& last = *known;
    if (!last.encoded.empty() && time < last.time) return std::unexpected("out_of_order");
    std::string now;
    point.append_to(now);
    const LastPoint& before = forks_.step(key, last, {.encoded = std::move(now), .time = time});
    const SeriesOwners::Owner& owner = owners_.present();
    if (before.encoded.empty()) {
      const std::string& initial = settings_->arguments.initial_value;
      if constexpr (requires { point.read().min; }) {
        // The minimum and maximum are removed, since later deltas can't have any.
        point.edit().min.reset();
        point.edit().max.reset();
      }
      const uint64_t start = point.read().start_time_unix_nano;
      // The point's counts so far have gone to another tenant.
      if (start != 0 && start < owner.came && time >= owner.left) return std::unexpected("initial");
      if (initial == "keep") point.edit().start_time_unix_nano = 0;
      if (initial == "keep" || (initial == "auto" && start >= started_ && start != time)) return {};
      return std::unexpected("initial");
    }
    // The increase between these two points went to another tenant, so counting restarts.
    if (before.time < owner.left && time >= owner.left) return std::unexpected("initial");
    const Lazy<Point> earlier(context.scratch.keep(std::string_view(before.encoded)),
                              context.scratch);
    if constexpr (std::is_same_v<Point, otlp::ExponentialHistogramDataPoint>) {
      otlp::coarsen(earlier.edit(), point.read().scale, context.scratch);
    }
    if constexpr (std::is_same_v<Point, otlp::HistogramDataPoint>) {
      if (!std::ranges::equal(point.read().explicit_bounds, earlier.read().explicit_bounds))
        return std::unexpected("bucket_mismatch");
    }
    if (!otlp::subtract_from(point.edit(), earlier.read())) return std::unexpected("reset");
    point.edit().start_time_unix_nano = before.time;
    return {};
  }

  const uint64_t started_;
  Gauge& tracked_;
  Counter& forgotten_;
  Mutex mutex_;
  std::shared_ptr<const Settings> settings_ GUARDED_BY(mutex_);
  SeriesForks<LastPoint> forks_ GUARDED_BY(mutex_){options(), SeriesSteps<>()};
  SeriesOwners owners_ GUARDED_BY(mutex_){options()};
  SeriesKeys keys_ GUARDED_BY(mutex_);  // The series keys of the current batch.
  SeriesTable<LastPoint> table_ GUARDED_BY(mutex_){options().services.find<MemoryBudget>()};
  const std::shared_ptr<void> sweeps_ = sweep_when_tight(options(), [this] {
    // A batch holds the lock while it passes other components, and forgets stale series by itself.
    if (!mutex_.try_lock()) return;
    const MutexLock lock(mutex_, std::adopt_lock);
    forget_stale();
  });
  std::map<MetricType, Counter*> converted_ GUARDED_BY(mutex_);
  std::map<std::pair<MetricType, std::string_view>, Counter*> dropped_ GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace alloy::otelcol::cumulativetodelta

namespace alloy {

extern constexpr ComponentType otelcol_processor_cumulativetodelta = {
    .name = "otelcol.processor.cumulativetodelta",
    .doc = "Converts cumulative sums and histograms to deltas.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::cumulativetodelta::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::cumulativetodelta::CumulativeToDelta>>,
};

}  // namespace alloy
