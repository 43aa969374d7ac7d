// otelcol.connector.signaltometrics makes metrics of values that expressions take from telemetry.
#include <map>

#include <fmt/format.h>

#include "base/formats/uuid.h"
#include "base/mutex.h"
#include "components/otelcol/connector/signaltometrics/attribute_choice.h"
#include "components/otelcol/connector/signaltometrics/number_arguments.h"
#include "components/otelcol/shared/batches/replaced_batch.h"
#include "components/otelcol/shared/histograms/recorded_histogram.h"
#include "components/otelcol/shared/processing/connector_output.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/regroup.h"
#include "ottl/program.h"

namespace alloy::otelcol::signaltometrics {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;
using otlp::Lazy;
using otlp::Metric;
using otlp::Signal;
using ottl::Level;

struct HistogramArguments {
  std::vector<double> buckets = {2,   4,   6,    8,    10,   50,   100,   200,
                                 400, 800, 1000, 1400, 2000, 5000, 10000, 15000};
  std::string count;
  std::string value;

  static constexpr auto schema() {
    using T = HistogramArguments;
    return fields(
        optional<&T::buckets>("buckets", "Upper boundaries of the buckets."),
        optional<&T::count>("count",
                            "OTTL expression for how often to count the value; once by default."),
        required<&T::value>("value", "OTTL expression for the value to record."));
  }
};

struct ExponentialArguments {
  int32_t max_size = 160;
  std::string count;
  std::string value;

  static constexpr auto schema() {
    using T = ExponentialArguments;
    return fields(
        optional<&T::max_size>("max_size", "Maximum number of buckets."),
        optional<&T::count>("count",
                            "OTTL expression for how often to count the value; once by default."),
        required<&T::value>("value", "OTTL expression for the value to record."));
  }
};

struct MetricArguments {
  std::string name;
  std::string description;
  std::string unit;
  std::vector<AttributeArguments> include_resource_attributes;
  std::vector<AttributeArguments> attributes;
  std::vector<std::string> conditions;
  std::optional<HistogramArguments> histogram;
  std::optional<ExponentialArguments> exponential_histogram;
  std::optional<SumArguments> sum;
  std::optional<NumberArguments> gauge;

  static constexpr auto schema() {
    using T = MetricArguments;
    return fields(
        required<&T::name>("name", "Name of the metric."),
        optional<&T::description>("description", "Description of the metric."),
        optional<&T::unit>("unit", "Unit of the metric."),
        blocks<&T::include_resource_attributes>("include_resource_attributes",
                                                "Resource attributes to include; all by default."),
        blocks<&T::attributes>("attributes", "Attributes of the items to include."),
        optional<&T::conditions>(
            "conditions",
            "OTTL conditions, one of which must match; by default, all items are included."),
        block<&T::histogram>("histogram", "Creates a histogram with fixed buckets."),
        block<&T::exponential_histogram>("exponential_histogram",
                                         "Creates an exponential histogram."),
        block<&T::sum>("sum", "Creates the sum of the values."),
        block<&T::gauge>("gauge", "Creates a gauge with the last value."));
  }
};

struct CompiledMetric {
  MetricArguments arguments;
  Signal signal = Signal::traces;
  ottl::Group conditions;
  AttributeChoice resource_attributes;
  AttributeChoice attributes;
  HistogramShape shape;
  ottl::ExpressionPointer value;
  ottl::ExpressionPointer count;  // If null, each value counts once.

  static Result<CompiledMetric> create(Signal signal, Level level,
                                       const MetricArguments& arguments) {
    CompiledMetric metric;
    metric.arguments = arguments;
    metric.signal = signal;
    if (arguments.name.empty()) return fail("missing required metric name configuration");
    TRY(metric.resource_attributes, AttributeChoice::create(arguments.include_resource_attributes,
                                                            level, "include_resource_attributes"));
    TRY(metric.attributes, AttributeChoice::create(arguments.attributes, level, "attributes"));
    TRY(check(arguments));
    const auto kinds = int{arguments.histogram.has_value()} +
                       int{arguments.exponential_histogram.has_value()} +
                       int{arguments.sum.has_value()} + int{arguments.gauge.has_value()};
    if (kinds != 1) {
      return fail(fmt::format("exactly one of the metrics must be defined, {} found", kinds));
    }
    TRY(metric.conditions, ottl::Group::compile({.signal = signal,
                                                 .context = level,
                                                 .statements = {},
                                                 .conditions = arguments.conditions,
                                                 .dialect = ottl::Dialect::values}));
    std::string value;
    std::string count;
    if (arguments.histogram) {
      value = arguments.histogram->value;
      count = arguments.histogram->count;
      metric.shape.bounds = arguments.histogram->buckets;
    } else if (arguments.exponential_histogram) {
      value = arguments.exponential_histogram->value;
      count = arguments.exponential_histogram->count;
      metric.shape.buckets_max = arguments.exponential_histogram->max_size;
    } else {
      value = arguments.sum ? arguments.sum->value : arguments.gauge->value;
    }
    TRY(metric.value, compile_expression(level, value, "value"));
    if (!count.empty()) {
      TRY(metric.count, compile_expression(level, count, "count"));
    }
    return metric;
  }

 private:
  static Result<> check(const MetricArguments& arguments) {
    if (arguments.histogram && arguments.histogram->buckets.empty()) {
      return fail("histogram validation failed: histogram buckets missing");
    }
    const bool lacks_value =
        (arguments.histogram && arguments.histogram->value.empty()) ||
        (arguments.exponential_histogram && arguments.exponential_histogram->value.empty());
    if (lacks_value) {
      return fail("histogram validation failed: value OTTL statement is required");
    }
    if (arguments.sum && arguments.sum->value.empty()) {
      return fail("sum validation failed: value must be defined for sum metrics");
    }
    if (arguments.gauge && arguments.gauge->value.empty()) {
      return fail("gauge validation failed: value must be defined for gauge metrics");
    }
    return {};
  }
};
using Program = std::vector<CompiledMetric>;

struct Arguments {
  std::vector<MetricArguments> spans;
  std::vector<MetricArguments> datapoints;
  std::vector<MetricArguments> logs;
  ottl::ErrorMode error_mode = ottl::ErrorMode::propagate;
  std::string instance_id;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  std::shared_ptr<const Program> program;  // validate() compiles the program.

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        blocks<&T::spans>("spans", "Metrics from spans."),
        blocks<&T::datapoints>("datapoints", "Metrics from data points."),
        blocks<&T::logs>("logs", "Metrics from log records."),
        optional<&T::error_mode>("error_mode",
                                 "What to do if an expression fails: `propagate` refuses the whole "
                                 "batch, `ignore` logs the error, and `silent` ignores it."),
        optional<&T::instance_id>(
            "instance_id", "Value of signal_to_metrics.service.instance.id; random by default.")
            .ours(),
        required_block<&T::output>("output", "Components that receive the metrics."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }

  Result<> validate() {
    if (spans.empty() && datapoints.empty() && logs.empty()) {
      return fail("no configuration provided, at least one should be specified");
    }
    Program compiled;
    std::string errors;
    const auto add = [&](Signal signal, Level level, const std::vector<MetricArguments>& metrics,
                         std::string_view what) {
      for (const MetricArguments& each : metrics) {
        auto metric = CompiledMetric::create(signal, level, each);
        if (metric) {
          compiled.push_back(*std::move(metric));
          continue;
        }
        if (!errors.empty()) errors += '\n';
        errors +=
            fmt::format("failed to validate {} configuration: {}", what, metric.error().message());
      }
    };
    add(Signal::traces, Level::span, spans, "spans");
    add(Signal::metrics, Level::datapoint, datapoints, "datapoints");
    add(Signal::logs, Level::log, logs, "logs");
    if (!errors.empty()) return fail(errors);
    program = std::make_shared<const Program>(std::move(compiled));
    return {};
  }
};

// The values of a metric for one resource and one set of attributes.
struct Series {
  const Lazy<otlp::ScopeItems<Metric>>* scope = nullptr;
  const CompiledMetric* metric = nullptr;
  Attributes attributes;
  otlp::NumberValue number;
  RecordedHistogram histogram;
  size_t charged_bytes = 0;

  // Two values can span thousands of buckets, so the budget is charged before they are created.
  void charge_buckets(const HistogramShape& shape, otlp::RequestBudget& budget) {
    const size_t bytes = std::max(histogram.point_bytes(shape), charged_bytes);
    budget.add_written(bytes - std::exchange(charged_bytes, bytes));
  }
};

class SignalToMetrics final : public Processor<Arguments> {
 public:
  explicit SignalToMetrics(const Options& options)
      : Processor(options), random_instance_(random_uuid()) {}

  bool accepts(otlp::Signal) const override { return true; }
  Result<> configure(const Arguments& arguments) override {
    TRY(check_connector_output(arguments.output));
    const MutexLock lock(mutex_);
    program_ = arguments.program;
    error_mode_ = arguments.error_mode;
    instance_ = arguments.instance_id.empty() ? random_instance_ : arguments.instance_id;
    return {};
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    MutexLock lock(mutex_);
    const std::shared_ptr<const Program> program = program_;
    lock.unlock();
    TRY(const otlp::Part made, make_metrics<CompiledMetric>(batch, *program, [&](auto& left) {
          return measure(batch, left);
        }));
    if (made.items == 0) return {};
    otlp::Batch metrics = batch;
    metrics.signal = Signal::metrics;
    metrics.encoded = made.encoded;
    metrics.items = made.items;
    return pass(metrics);
  }

  Result<otlp::Part> measure(const otlp::Batch& batch, std::span<const CompiledMetric>& left) {
    MutexLock lock(mutex_);
    const ottl::ErrorMode mode = error_mode_;
    const std::string instance = instance_;
    lock.unlock();
    EditedBatch edited(batch, options().clock);
    ottl::Tally tally(options().logger);
    prefer_halves(edited.budget());
    Regrouped<Metric> made(edited.scratch(), edited.budget());
    const auto scope = Lazy<otlp::Scope>::create(edited.scratch());
    scope.edit().name =
        "github.com/open-telemetry/opentelemetry-collector-contrib/connector/"
        "signaltometricsconnector";
    std::map<std::tuple<const void*, const void*, otlp::Digest>, Series> all;
    Attributes attributes;  // Reused for each item until a new series takes it over.
    for (; !left.empty() && all.size() < decoded_points_max(); left = left.subspan(1)) {
      const CompiledMetric& metric = left.front();
      if (metric.signal != batch.signal) continue;
      const Lazy<otlp::Resource>* seen = nullptr;
      const Lazy<otlp::Resource>* resource = nullptr;  // The output resource made from `seen`.
      const auto see = [&](ottl::Context& context) -> Result<ottl::Verdict> {
        TRY(const bool holds, metric.conditions.holds(context, mode, tally));
        if (!holds || !metric.attributes.admits(attributes_of(context))) return ottl::Verdict::keep;
        const auto skip = [&](const Error& error) -> Result<ottl::Verdict> {
          if (mode == ottl::ErrorMode::propagate) return std::unexpected(error);
          TRY(tally.add(metric.arguments.name, error, mode));
          return ottl::Verdict::keep;
        };
        const Result<> found =
            metric.attributes.choose(attributes_of(context), context, attributes);
        if (!found) return skip(found.error());
        if (seen != context.resource) {
          const auto chosen = resource_attributes(metric, context, instance);
          if (!chosen) return skip(chosen.error());
          seen = context.resource;
          // Each resource gets its own address, by which Regrouped tells them apart.
          resource = context.scratch.make(Lazy<otlp::Resource>::create(context.scratch));
          resource->edit().attributes = *chosen;
        }
        ottl::Context target = context;
        target.resource = resource;
        target.scope = &scope;
        target.scope_schema_url = {};
        const auto& into = made.scope_for(target);
        Series& series = all[{&into, &metric, otlp::Digest().add(attributes)}];
        const auto recorded = record(metric, context, series);
        if (!recorded) return skip(recorded.error());
        if (*recorded) series.charge_buckets(metric.shape, edited.budget());
        if (*recorded && series.metric == nullptr) {
          series.scope = &into;
          series.metric = &metric;
          series.attributes = std::exchange(attributes, {});
        }
        return ottl::Verdict::keep;
      };
      TRY(edited.visit(metric.conditions.level(), see));
    }
    size_t points = 0;
    for (const auto& [key, series] : all) {
      if (series.metric == nullptr) continue;  // The series has no value.
      add(series, made, edited.scratch());
      ++points;
    }
    if (points == 0) return otlp::Part();
    TRY(std::string encoded, made.encoded());
    return otlp::Part{.encoded = std::move(encoded), .items = points};
  }

  static const Attributes& attributes_of(const ottl::Context& context) {
    if (context.span != nullptr) return context.span->read().attributes;
    if (context.log != nullptr) return context.log->read().attributes;
    return context.point.attributes();
  }

  static Result<Attributes> resource_attributes(const CompiledMetric& metric,
                                                ottl::Context& context, std::string_view instance) {
    const Attributes& all = context.resource->read().attributes;
    Attributes result;
    if (metric.arguments.include_resource_attributes.empty()) {
      for (const otlp::KeyValue& pair : all) result.push_back(context.scratch, pair);
    } else {
      TRY(metric.resource_attributes.choose(all, context, result));
    }
    result.set(context.scratch, "signal_to_metrics.service.instance.id", AnyValue::text(instance));
    return result;
  }

  static Result<otlp::NumberValue> number(const ottl::Value& value, std::string_view what) {
    if (value.is(AnyKind::integer)) return otlp::NumberValue::of(value.any().as_integer());
    if (value.is(AnyKind::real)) return otlp::NumberValue::of(value.any().as_real());
    return fail(fmt::format("failed to parse {} OTTL value of type {} into int64 or float64: {}",
                            what, value.is_nil() ? "<nil>" : ottl::type_name(value),
                            ottl::to_text(value)));
  }

  // Returns false if the item has no value for the metric.
  static Result<bool> record(const CompiledMetric& metric, ottl::Context& context, Series& series) {
    const bool is_sum = metric.arguments.sum.has_value();
    const bool is_gauge = metric.arguments.gauge.has_value();
    const auto found = metric.value->evaluate(context);
    // Not every item has a value for a gauge.
    if (is_gauge && (found ? found->is_nil() : found.error().message().contains("key not found"))) {
      return false;
    }
    if (!found) return std::unexpected(found.error());
    TRY(const otlp::NumberValue value, number(*found, is_sum     ? "sum"
                                                      : is_gauge ? "gauge"
                                                                 : "histogram"));
    if (is_gauge || (is_sum && series.number.kind == otlp::NumberValue::Kind::none)) {
      series.number = value;
    } else if (is_sum) {
      const bool is_whole = value.kind == otlp::NumberValue::Kind::integer &&
                            series.number.kind == otlp::NumberValue::Kind::integer;
      series.number = is_whole ? otlp::NumberValue::of(static_cast<int64_t>(
                                     static_cast<uint64_t>(series.number.integer) +
                                     static_cast<uint64_t>(value.integer)))
                               : otlp::NumberValue::of(series.number.as_real() + value.as_real());
    } else {
      uint64_t count = 1;
      if (metric.count) {
        TRY(const ottl::Value counted, metric.count->evaluate(context));
        TRY(const otlp::NumberValue given, number(counted, "count"));
        count = given.as_real() > 0 ? static_cast<uint64_t>(given.as_real()) : 0;
      }
      if (count == 0) return false;
      series.histogram.record(metric.shape, value.as_real(), count);
    }
    return true;
  }

  void add(const Series& series, Regrouped<Metric>& into, Scratch& scratch) const {
    const MetricArguments& arguments = series.metric->arguments;
    const auto now = static_cast<uint64_t>(options().clock.wall().time_since_epoch().count());
    const auto made = Lazy<Metric>::create(scratch);
    Metric& metric = made.edit();
    metric.name = arguments.name;
    metric.description = arguments.description;
    metric.unit = arguments.unit;
    if (arguments.histogram || arguments.exponential_histogram) {
      otlp::HistogramDataPoint common;
      common.attributes = series.attributes;
      common.time_unix_nano = now;
      series.histogram.append_to(made, series.metric->shape, otlp::Temporality::delta, common,
                                 scratch);
    } else {
      const auto point = Lazy<otlp::NumberDataPoint>::create(scratch);
      point.edit().attributes = series.attributes;
      point.edit().time_unix_nano = now;
      point.edit().value = series.number;
      Lazy<otlp::Sum>& data = arguments.sum ? metric.sum : metric.gauge;
      data = Lazy<otlp::Sum>::create(scratch);
      if (arguments.sum) data.edit().temporality = otlp::Temporality::delta;
      data.edit().is_monotonic = arguments.sum && arguments.sum->monotonic;
      data.edit().points.push_back(scratch, point);
    }
    otlp::visit_data(metric, [&](const auto& data) {
      for (const auto& point : data.read().points) {
        into.add_point(*series.scope, metric, data, point);
      }
    });
  }

  const std::string random_instance_;
  Mutex mutex_;
  std::string instance_ GUARDED_BY(mutex_);
  std::shared_ptr<const Program> program_ GUARDED_BY(mutex_);
  ottl::ErrorMode error_mode_ GUARDED_BY(mutex_) = ottl::ErrorMode::propagate;
};

}  // namespace
}  // namespace alloy::otelcol::signaltometrics

namespace alloy {

extern constexpr ComponentType otelcol_connector_signaltometrics = {
    .name = "otelcol.connector.signaltometrics",
    .doc = "Creates metrics from values in telemetry.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::signaltometrics::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::signaltometrics::SignalToMetrics>>,
};

}  // namespace alloy
