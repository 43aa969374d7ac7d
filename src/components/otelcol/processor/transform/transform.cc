// otelcol.processor.transform changes telemetry with statements of OTTL.
#include "components/otelcol/processor/transform/flattened_logs.h"
#include "components/otelcol/shared/batches/replaced_batch.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/statement_errors.h"
#include "components/otelcol/shared/processing/statement_processor.h"

namespace alloy::otelcol::transform {
namespace {

using otlp::Signal;
using ottl::ErrorMode;
using ottl::Level;

struct StatementGroup {
  Level context = Level::resource;
  std::vector<std::string> conditions;
  std::vector<std::string> statements;
  std::optional<ErrorMode> error_mode;
  bool infer_context = false;

  static constexpr auto schema() {
    using T = StatementGroup;
    return fields(
        required<&T::context>(
            "context", "Context in which the statements run, and in which their paths begin."),
        optional<&T::conditions>(
            "conditions",
            "Conditions, one of which must match; by default, the statements always run."),
        required<&T::statements>("statements", "Statements to run, in order."),
        optional<&T::error_mode>("error_mode", "Overrides the component's setting."),
        optional<&T::infer_context>("infer_context",
                                    "Whether the paths decide on the context. `context` then only "
                                    "applies if they name none.")
            .ours());
  }
  ottl::Source source(Signal signal) const {
    ottl::Source given{
        .signal = signal, .context = context, .statements = statements, .conditions = conditions};
    if (!infer_context) return given;
    ottl::Source inferred = given;
    inferred.context.reset();
    return ottl::Group::compile(inferred) || !ottl::Group::compile(given) ? inferred : given;
  }
  std::vector<FieldError> check_strictly() const {
    if (infer_context) return {};  // The signal is unknown at this level.
    return find_errors({.signal = signal_with(context), .context = context}, statements,
                       conditions);
  }
  bool operator==(const StatementGroup&) const = default;
};

struct InferredStatements {
  std::vector<std::string> trace;
  std::vector<std::string> metric;
  std::vector<std::string> log;

  static constexpr auto schema() {
    using T = InferredStatements;
    return fields(optional<&T::trace>("trace", "Statements for traces."),
                  optional<&T::metric>("metric", "Statements for metrics."),
                  optional<&T::log>("log", "Statements for logs."));
  }
  std::vector<FieldError> check_strictly() const {
    return joined(find_errors({.signal = Signal::traces}, trace, {}),
                  joined(find_errors({.signal = Signal::metrics}, metric, {}),
                         find_errors({.signal = Signal::logs}, log, {})));
  }
  bool operator==(const InferredStatements&) const = default;
};

struct TransformProgram : StatementProgram {
  bool flattens_logs = false;
};

struct Arguments {
  ErrorMode error_mode = ErrorMode::ignore;
  std::optional<InferredStatements> statements;
  std::vector<StatementGroup> trace_statements;
  std::vector<StatementGroup> metric_statements;
  std::vector<StatementGroup> log_statements;
  bool flatten_data = false;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  std::shared_ptr<const TransformProgram> program;  // Compiled by validate().

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::error_mode>("error_mode",
                                 "What to do if a statement fails: `ignore` logs the error, "
                                 "`silent` doesn't, and `propagate` refuses the whole batch."),
        block<&T::statements>(
            "statements", "Statements whose paths begin with their context, such as `span.name`."),
        blocks<&T::trace_statements>("trace_statements", "Statements for traces."),
        blocks<&T::metric_statements>("metric_statements", "Statements for metrics."),
        blocks<&T::log_statements>("log_statements", "Statements for logs."),
        optional<&T::flatten_data>(
            "flatten_data", "Whether each log record has its own copy of its resource and scope.")
            .ours(),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }

  Result<> validate() {
    auto compiled = std::make_shared<TransformProgram>();
    compiled->flattens_logs = flatten_data;
    const auto add = [&](const ottl::Source& source, ErrorMode mode) {
      if (!source.statements.empty()) compiled->add(source, mode);
    };
    const auto add_groups = [&](Signal signal, const std::vector<StatementGroup>& groups) {
      for (const StatementGroup& group : groups) {
        add(group.source(signal), group.error_mode.value_or(error_mode));
      }
    };
    add_groups(Signal::traces, trace_statements);
    add_groups(Signal::metrics, metric_statements);
    add_groups(Signal::logs, log_statements);
    if (statements) {
      add({.signal = Signal::traces, .statements = statements->trace}, error_mode);
      add({.signal = Signal::metrics, .statements = statements->metric}, error_mode);
      add({.signal = Signal::logs, .statements = statements->log}, error_mode);
    }
    TRY(compiled->check());
    program = std::move(compiled);
    return {};
  }
};

class Transform final : public StatementProcessor<Arguments> {
 public:
  using StatementProcessor::StatementProcessor;

 private:
  Result<> take(const otlp::Batch& batch) override {
    const auto program = std::static_pointer_cast<const TransformProgram>(this->program());
    const std::span parts = program->parts(batch.signal);
    ottl::Tally tally(options().logger);
    if (batch.signal == Signal::logs && program->flattens_logs && !parts.empty()) {
      const auto edit = [&](EditedBatch& records) { return run_statements(parts, records, tally); };
      TRY(std::string joined, edit_flattened(batch, options().clock, edit));
      const ReplacedBatch replaced(batch, std::move(joined));
      return pass(EditedBatch(replaced.batch(), options().clock));
    }
    EditedBatch edited(batch, options().clock);
    TRY(run_statements(parts, edited, tally));
    return pass(std::move(edited));
  }

  static Result<> run_statements(std::span<const StatementProgram::Part> parts, EditedBatch& edited,
                                 ottl::Tally& tally) {
    for (const auto& [group, mode] : parts) {
      const auto run = [&](ottl::Context& context) -> Result<ottl::Verdict> {
        TRY(group.run(context, mode, tally));
        return ottl::Verdict::keep;
      };
      TRY(edited.rewrite(group.level(), run, group.used_fields()));
    }
    return {};
  }
};

}  // namespace
}  // namespace alloy::otelcol::transform

namespace alloy {

extern constexpr ComponentType otelcol_processor_transform = {
    .name = "otelcol.processor.transform",
    .doc = "Changes telemetry with OTTL statements.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::transform::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::transform::Transform>>,
};

}  // namespace alloy
