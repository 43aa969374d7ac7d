// otelcol.processor.filter drops the telemetry for which a condition holds.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/processor/filter/metric_expressions.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/otelcol/shared/processing/statement_errors.h"
#include "components/otelcol/shared/processing/statement_processor.h"

namespace alloy::otelcol::filter {
namespace {

using otlp::Signal;
using ottl::ErrorMode;
using ottl::Level;
using ottl::Verdict;

struct TraceConditions {
  std::vector<std::string> resource;
  std::vector<std::string> span;
  std::vector<std::string> spanevent;

  static constexpr auto schema() {
    return fields(
        optional<&TraceConditions::resource>("resource", "Conditions for resources to drop.")
            .ours(),
        optional<&TraceConditions::span>("span", "Conditions for spans to drop."),
        optional<&TraceConditions::spanevent>("spanevent", "Conditions for span events to drop."));
  }
  std::vector<FieldError> check_strictly() const {
    return joined(find_errors(Level::span, span), find_errors(Level::spanevent, spanevent));
  }
  bool operator==(const TraceConditions&) const = default;
};

struct MetricConditions {
  std::vector<std::string> resource;
  std::vector<std::string> metric;
  std::vector<std::string> datapoint;
  std::vector<std::string> include_expressions;
  std::vector<std::string> exclude_expressions;

  static constexpr auto schema() {
    return fields(
        optional<&MetricConditions::resource>("resource", "Conditions for resources to drop.")
            .ours(),
        optional<&MetricConditions::metric>("metric", "Conditions for metrics to drop."),
        optional<&MetricConditions::datapoint>(
            "datapoint",
            "Conditions for data points to drop. A metric without points is dropped as well."),
        optional<&MetricConditions::include_expressions>(
            "include_expressions", "Keeps only metrics with a point that matches an expression.")
            .ours(),
        optional<&MetricConditions::exclude_expressions>(
            "exclude_expressions", "Drops metrics with a point that matches an expression.")
            .ours());
  }
  std::vector<FieldError> check_strictly() const {
    return joined(find_errors(Level::metric, metric), find_errors(Level::datapoint, datapoint));
  }
  bool operator==(const MetricConditions&) const = default;
};

struct LogConditions {
  std::vector<std::string> resource;
  std::vector<std::string> log_record;

  static constexpr auto schema() {
    return fields(
        optional<&LogConditions::resource>("resource", "Conditions for resources to drop.").ours(),
        optional<&LogConditions::log_record>("log_record", "Conditions for log records to drop."));
  }
  std::vector<FieldError> check_strictly() const { return find_errors(Level::log, log_record); }
  bool operator==(const LogConditions&) const = default;
};

// As in Grafana Alloy, any context passes until the component runs. So a plain `validate` accepts
// an unknown one, but --strict doesn't.
struct ConditionGroup {
  std::string context;
  std::vector<std::string> conditions;
  std::optional<ErrorMode> error_mode;

  static constexpr auto schema() {
    using T = ConditionGroup;
    return fields(
        optional<&T::context>("context",
                              "Context of the conditions; by default, it is part of the paths."),
        required<&T::conditions>("conditions",
                                 "Conditions for items to drop, one of which must match."),
        optional<&T::error_mode>("error_mode", "Overrides the component's setting.").ours());
  }
  // Returns nothing if the context is to be inferred.
  Result<std::optional<Level>> level() const {
    if (context.empty()) return std::nullopt;
    if (const auto named = ottl::level_named(context)) return named;
    return fail(fmt::format("unknown context {}", quote(context)), ErrorKind::invalid);
  }
  // Without a context the signal is unknown here, so the whole component checks the conditions.
  std::vector<FieldError> check_strictly() const {
    const auto named = level();
    if (!named) return {{.field = "context", .message = named.error().message()}};
    return *named ? find_errors(**named, conditions) : std::vector<FieldError>();
  }
  bool operator==(const ConditionGroup&) const = default;
};

struct FilterProgram : StatementProgram {
  MetricExpressions included;
  MetricExpressions excluded;
  ErrorMode error_mode = ErrorMode::ignore;

  bool has_expressions() const { return !included.empty() || !excluded.empty(); }
  Result<bool> drops(const otlp::Metric& metric, Scratch& scratch) const {
    if (!included.empty()) {
      TRY(const bool is_included, included.match(metric, scratch));
      if (!is_included) return true;
    }
    return excluded.empty() ? false : excluded.match(metric, scratch);
  }
};

struct Arguments {
  ErrorMode error_mode = ErrorMode::ignore;
  std::optional<TraceConditions> traces;
  std::optional<MetricConditions> metrics;
  std::optional<LogConditions> logs;
  std::vector<ConditionGroup> trace_conditions;
  std::vector<ConditionGroup> metric_conditions;
  std::vector<ConditionGroup> log_conditions;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  std::shared_ptr<const FilterProgram> program;  // Compiled by validate().

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::error_mode>(
            "error_mode",
            "What to do if a condition fails: `ignore` logs the error and continues, `silent` "
            "continues, and `propagate` refuses the whole batch."),
        block<&T::traces>("traces", "Conditions for traces."),
        block<&T::metrics>("metrics", "Conditions for metrics."),
        block<&T::logs>("logs", "Conditions for logs."),
        blocks<&T::trace_conditions>("trace_conditions", "Conditions for traces, by context."),
        blocks<&T::metric_conditions>("metric_conditions", "Conditions for metrics, by context."),
        blocks<&T::log_conditions>("log_conditions", "Conditions for logs, by context."),
        required_block<&T::output>("output", "Components that receive the remaining telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }

  // The two ways to give conditions of a signal exclude each other.
  Result<> check_styles() const {
    if (!trace_conditions.empty() && traces && *traces != TraceConditions()) {
      return fail(
          "cannot use context inferred trace conditions \"trace_conditions\" and the settings "
          "\"traces.resource\", \"traces.span\", \"traces.spanevent\" at the same time");
    }
    if (!metric_conditions.empty() && metrics && *metrics != MetricConditions()) {
      return fail(
          "cannot use context inferred metric conditions \"metric_conditions\" and the settings "
          "\"metrics.resource\", \"metrics.metric\", \"metrics.datapoint\", \"metrics.include\", "
          "\"metrics.exclude\" at the same time");
    }
    if (!log_conditions.empty() && logs && *logs != LogConditions()) {
      return fail(
          "cannot use context inferred log conditions \"log_conditions\" and the settings "
          "\"logs.resource\", \"logs.log\", \"logs.include\", \"logs.exclude\" at the same time");
    }
    return {};
  }

  Result<> validate() {
    TRY(check_styles());
    auto compiled = std::make_shared<FilterProgram>();
    compiled->error_mode = error_mode;
    const auto add = [&](Signal signal, std::optional<Level> context,
                         const std::vector<std::string>& conditions,
                         std::optional<ErrorMode> mode = {}) {
      if (conditions.empty()) return;
      compiled->add({.signal = signal,
                     .context = context,
                     .statements = {},
                     .conditions = conditions,
                     .dialect = ottl::Dialect::conditions},
                    mode.value_or(error_mode));
    };
    const auto add_groups = [&](Signal signal,
                                const std::vector<ConditionGroup>& groups) -> Result<> {
      for (const ConditionGroup& group : groups) {
        TRY(const std::optional<Level> context, group.level());
        if (context) {
          add(signal, context, group.conditions, group.error_mode);
          continue;
        }
        // Each condition has its own context: one of a resource drops the whole resource.
        for (const std::string& condition : group.conditions)
          add(signal, context, {condition}, group.error_mode);
      }
      return {};
    };
    if (traces) {
      add(Signal::traces, Level::resource, traces->resource);
      add(Signal::traces, Level::span, traces->span);
      add(Signal::traces, Level::spanevent, traces->spanevent);
    }
    if (metrics) {
      add(Signal::metrics, Level::resource, metrics->resource);
      add(Signal::metrics, Level::metric, metrics->metric);
      add(Signal::metrics, Level::datapoint, metrics->datapoint);
      TRY(compiled->included, MetricExpressions::compile(metrics->include_expressions));
      TRY(compiled->excluded, MetricExpressions::compile(metrics->exclude_expressions));
    }
    if (logs) {
      add(Signal::logs, Level::resource, logs->resource);
      add(Signal::logs, Level::log, logs->log_record);
    }
    TRY(add_groups(Signal::traces, trace_conditions));
    TRY(add_groups(Signal::metrics, metric_conditions));
    TRY(add_groups(Signal::logs, log_conditions));
    TRY(compiled->check());
    program = std::move(compiled);
    return {};
  }
};

class Filter final : public StatementProcessor<Arguments> {
 public:
  using StatementProcessor::StatementProcessor;

 private:
  Result<> take(const otlp::Batch& batch) override {
    const auto program = std::static_pointer_cast<const FilterProgram>(this->program());
    const std::span parts = program->parts(batch.signal);
    const bool has_expressions = batch.signal == Signal::metrics && program->has_expressions();
    EditedBatch edited(batch, options().clock);
    if (parts.empty() && !has_expressions) return pass(std::move(edited));
    ottl::Tally tally(options().logger);
    for (const auto& [group, mode] : parts) {
      const auto judge = [&](ottl::Context& context) -> Result<Verdict> {
        TRY(const bool goes, group.holds(context, mode, tally));
        return goes ? Verdict::remove : Verdict::keep;
      };
      TRY(edited.visit(group.level(), judge, ottl::Hollow::remove, group.used_fields()));
    }
    const auto judge_metric = [&](ottl::Context& context) -> Result<Verdict> {
      const auto goes = program->drops(context.metric().read(), context.scratch);
      if (!goes) TRY(tally.add("an expression", goes.error(), program->error_mode));
      return goes.value_or(false) ? Verdict::remove : Verdict::keep;
    };
    if (has_expressions) TRY(edited.visit(Level::metric, judge_metric, ottl::Hollow::remove));
    TRY(const size_t kept, pass_and_count(std::move(edited)));
    filtered(batch.signal).add(static_cast<double>(batch.items - kept));
    return {};
  }

  // Returns a signal's counter of filtered items, which is only created with its first batch.
  Counter& filtered(Signal signal) {
    constexpr std::string_view names[] = {"spans", "datapoints", "logs"};
    constexpr std::string_view items[] = {"spans", "metric data points", "logs"};
    const auto index = static_cast<size_t>(signal);
    if (Counter* known = filtered_[index]) return *known;
    filtered_[index] = &options().metrics.counter(
        fmt::format("otelcol_processor_filter_{}_filtered_total", names[index]),
        fmt::format("Number of {} dropped by the filter processor", items[index]),
        flow::left_out(flow_signal_of(signal), "filter"), {{"filter", "filter/" + options().id}});
    return *filtered_[index];
  }

  std::array<std::atomic<Counter*>, otlp::signal_count> filtered_ = {};
};

}  // namespace
}  // namespace alloy::otelcol::filter

namespace alloy {

extern constexpr ComponentType otelcol_processor_filter = {
    .name = "otelcol.processor.filter",
    .doc = "Drops telemetry that matches a condition.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::filter::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::filter::Filter>>,
};

}  // namespace alloy
