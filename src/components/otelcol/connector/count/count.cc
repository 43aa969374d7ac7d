// otelcol.connector.count counts spans, span events, metrics, data points and log records.
#include <array>
#include <map>

#include <fmt/format.h>

#include "base/current.h"
#include "components/otelcol/shared/processing/connector_output.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/item_matcher.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/regroup.h"
#include "ottl/program.h"

namespace alloy::otelcol::count {
namespace {

using otlp::AnyValue;
using otlp::Lazy;
using otlp::Metric;
using otlp::Signal;
using ottl::Level;

struct DimensionArguments {
  std::string key;
  Value default_value;

  static constexpr auto schema() {
    using T = DimensionArguments;
    return fields(
        required<&T::key>("key", "Attribute of the item, its scope or its resource."),
        optional<&T::default_value>(
            "default_value",
            "Value for items without the attribute. Without it, these items are not counted."));
  }
};

struct MetricArguments {
  std::string name;
  std::string description;
  std::vector<std::string> conditions;
  std::vector<DimensionArguments> attributes;

  static constexpr auto schema() {
    using T = MetricArguments;
    return fields(
        optional<&T::name>("name", "Name of the metric; by default, that of the block's kind."),
        optional<&T::description>("description", "Description of the metric."),
        optional<&T::conditions>(
            "conditions",
            "OTTL conditions, one of which must match; by default, all items are counted."),
        blocks<&T::attributes>("attributes", "Attributes of the metric."));
  }
};

struct CompiledMetric {
  MetricArguments arguments;
  ottl::Group conditions;
  Signal signal = Signal::traces;
};
using Program = std::vector<CompiledMetric>;

struct Arguments {
  std::vector<MetricArguments> spans;
  std::vector<MetricArguments> spanevents;
  std::vector<MetricArguments> metrics;
  std::vector<MetricArguments> datapoints;
  std::vector<MetricArguments> logs;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  std::shared_ptr<const Program> program;  // validate() compiles the program.

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        blocks<&T::spans>("spans", "Metrics that count spans; trace.span.count by default."),
        blocks<&T::spanevents>(
            "spanevents", "Metrics that count span events; trace.span.event.count by default."),
        blocks<&T::metrics>("metrics", "Metrics that count metrics; metric.count by default."),
        blocks<&T::datapoints>(
            "datapoints", "Metrics that count data points; metric.datapoint.count by default."),
        blocks<&T::logs>("logs", "Metrics that count log records; log.record.count by default."),
        required_block<&T::output>("output", "Components that receive the counts."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }

  Result<> validate() {
    Program compiled;
    const auto add = [&](Signal signal, Level level, const std::vector<MetricArguments>& own,
                         std::string_view name, std::string_view what) -> Result<> {
      const std::vector<MetricArguments> standard = {
          {.name = std::string(name),
           .description = fmt::format("The number of {} observed.", what),
           .conditions = {},
           .attributes = {}}};
      // The last block with a name counts.
      std::map<std::string_view, const MetricArguments*> by_name;
      for (const MetricArguments& metric : own.empty() ? standard : own) {
        by_name[metric.name.empty() ? name : metric.name] = &metric;
      }
      for (const auto& [metric_name, arguments] : by_name) {
        MetricArguments metric = *arguments;
        metric.name = metric_name;
        TRY(ottl::Group conditions, ottl::Group::compile({.signal = signal,
                                                          .context = level,
                                                          .statements = {},
                                                          .conditions = metric.conditions,
                                                          .dialect = ottl::Dialect::conditions}));
        compiled.push_back({std::move(metric), std::move(conditions), signal});
      }
      return {};
    };
    TRY(add(Signal::traces, Level::span, spans, "trace.span.count", "spans"));
    TRY(add(Signal::traces, Level::spanevent, spanevents, "trace.span.event.count", "span events"));
    TRY(add(Signal::metrics, Level::metric, metrics, "metric.count", "metrics"));
    TRY(add(Signal::metrics, Level::datapoint, datapoints, "metric.datapoint.count",
            "data points"));
    TRY(add(Signal::logs, Level::log, logs, "log.record.count", "log records"));
    program = std::make_shared<const Program>(std::move(compiled));
    return {};
  }
};

const otlp::Attributes* attributes_of(const ottl::Context& context, Level level) {
  switch (level) {
    case Level::span:
      return &context.span->read().attributes;
    case Level::spanevent:
      return &context.event->read().attributes;
    case Level::datapoint:
      return &context.point.attributes();
    case Level::log:
      return &context.log->read().attributes;
    default:
      return nullptr;
  }
}

class Count final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  bool accepts(otlp::Signal) const override { return true; }
  Result<> configure(const Arguments& arguments) override {
    TRY(check_connector_output(arguments.output));
    program_.set(arguments.program);
    return {};
  }

 private:
  // The time range from the first to the last counted item.
  struct Period {
    uint64_t start = 0;
    uint64_t end = 0;

    void add(uint64_t time) {
      if (time == 0) return;
      start = start == 0 ? time : std::min(start, time);
      end = std::max(end, time);
    }
    void add(const ottl::Context& context, Level level) {
      if (level == Level::span) {
        add(context.span->read().start_time_unix_nano);
        add(context.span->read().end_time_unix_nano);
      } else if (level == Level::spanevent) {
        add(context.event->read().time_unix_nano);
      } else if (level == Level::log) {
        add(context.log->read().time_unix_nano);
      } else if (level == Level::datapoint) {
        add(context.point.visit([](const auto& point) { return point.read().time_unix_nano; }));
      }
    }
  };

  struct Counted {
    const Period* period = nullptr;
    const Lazy<otlp::ScopeItems<Metric>>* scope = nullptr;
    const CompiledMetric* metric = nullptr;
    otlp::Attributes attributes;
    int64_t count = 0;
  };

  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Program> program = program_.get();
    TRY(const otlp::Part made, make_metrics<CompiledMetric>(batch, *program, [&](auto& left) {
          return count(batch, left);
        }));
    if (made.items == 0) return {};
    otlp::Batch counts = batch;
    counts.signal = Signal::metrics;
    counts.encoded = made.encoded;
    counts.items = made.items;
    return pass(counts);
  }

  Result<otlp::Part> count(const otlp::Batch& batch, std::span<const CompiledMetric>& left) {
    EditedBatch edited(batch, options().clock);
    ottl::Tally tally(options().logger);
    Regrouped<Metric> made(edited.scratch(), edited.budget());
    const auto scope = Lazy<otlp::Scope>::create(edited.scratch());
    scope.edit().name =
        "github.com/open-telemetry/opentelemetry-collector-contrib/connector/countconnector";
    std::map<std::tuple<const void*, const void*, otlp::Digest>, Counted> counted;
    std::map<std::pair<const void*, Level>, Period> periods;  // The time range of each resource.
    otlp::Attributes dimensions;  // Reused for each item until a new data point keeps it.
    for (; !left.empty() && counted.size() < decoded_points_max(); left = left.subspan(1)) {
      const CompiledMetric& metric = left.front();
      if (metric.signal != batch.signal) continue;
      TRY(edited.visit(metric.conditions.level(),
                       [&](ottl::Context& context) -> Result<ottl::Verdict> {
                         Period& period = periods[{context.resource, metric.conditions.level()}];
                         period.add(context, metric.conditions.level());
                         TRY(const bool holds,
                             metric.conditions.holds(context, ottl::ErrorMode::propagate, tally));
                         if (!holds || !find_dimensions(metric, context, dimensions))
                           return ottl::Verdict::keep;
                         ottl::Context target = context;
                         target.scope = &scope;
                         target.scope_schema_url = {};
                         const auto& into = made.scope_for(target);
                         Counted& each = counted[{&into, &metric, otlp::Digest().add(dimensions)}];
                         if (each.count++ == 0) {
                           each.scope = &into;
                           each.metric = &metric;
                           each.attributes = std::exchange(dimensions, {});
                           each.period = &period;
                         }
                         return ottl::Verdict::keep;
                       }));
    }
    if (counted.empty()) return otlp::Part();
    for (const auto& [key, each] : counted) add(each, made, edited.scratch());
    TRY(std::string encoded, made.encoded());
    return otlp::Part{.encoded = std::move(encoded), .items = counted.size()};
  }

  // Returns false if the item lacks an attribute that has no default.
  static bool find_dimensions(const CompiledMetric& metric, const ottl::Context& context,
                              otlp::Attributes& found) {
    const otlp::Attributes* places[] = {attributes_of(context, metric.conditions.level()),
                                        &context.scope->read().attributes,
                                        &context.resource->read().attributes};
    found.clear();
    found.reserve(context.scratch, static_cast<uint32_t>(metric.arguments.attributes.size()));
    for (const DimensionArguments& dimension : metric.arguments.attributes) {
      const AnyValue* value = nullptr;
      for (const otlp::Attributes* place : places) {
        if (value == nullptr && place != nullptr) value = place->find(dimension.key);
      }
      if (value == nullptr && dimension.default_value.is_null()) return false;
      found.push_back(
          context.scratch,
          {dimension.key, value ? *value : any_value_of(dimension.default_value, context.scratch)});
    }
    return true;
  }

  void add(const Counted& counted, Regrouped<Metric>& made, Scratch& scratch) const {
    Metric metric;
    metric.name = counted.metric->arguments.name;
    metric.description = counted.metric->arguments.description;
    metric.sum = Lazy<otlp::Sum>::create(scratch);
    metric.sum.edit().temporality = otlp::Temporality::delta;
    metric.sum.edit().is_monotonic = true;
    const auto point = Lazy<otlp::NumberDataPoint>::create(scratch);
    const auto now = static_cast<uint64_t>(options().clock.wall().time_since_epoch().count());
    const bool is_dated = counted.period->start != 0;
    point.edit().start_time_unix_nano = is_dated ? counted.period->start : now;
    point.edit().time_unix_nano = is_dated ? counted.period->end : now;
    point.edit().value = otlp::NumberValue::of(counted.count);
    point.edit().attributes = counted.attributes;
    made.add_point(*counted.scope, metric, metric.sum, point);
  }

  Current<Program> program_;
};

}  // namespace
}  // namespace alloy::otelcol::count

namespace alloy {

extern constexpr ComponentType otelcol_connector_count = {
    .name = "otelcol.connector.count",
    .doc = "Counts spans, span events, metrics, data points and log records.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::count::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::count::Count>>,
};

}  // namespace alloy
