// otelcol.processor.span names spans after their attributes, takes attributes out of their names,
// and sets their status.
#include <algorithm>

#include <fmt/format.h>

#include "base/current.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/item_matcher.h"
#include "components/otelcol/shared/processing/processor.h"
#include "text/number_text.h"

namespace alloy::otelcol::span {
namespace {

struct ToAttributesArguments {
  std::vector<std::string> rules;
  bool break_after_match = false;
  bool keep_original_name = false;

  static constexpr auto schema() {
    using T = ToAttributesArguments;
    return fields(required<&T::rules>("rules",
                                      "Regular expressions whose named groups become attributes. "
                                      "In the span's name, the group is replaced by its name."),
                  optional<&T::break_after_match>("break_after_match",
                                                  "Whether to stop after the first match."),
                  optional<&T::keep_original_name>("keep_original_name",
                                                   "Whether to keep the name of the span."));
  }
  bool operator==(const ToAttributesArguments&) const = default;
};

struct NameArguments {
  std::vector<std::string> from_attributes;
  std::string separator;
  std::optional<ToAttributesArguments> to_attributes;

  static constexpr auto schema() {
    using T = NameArguments;
    return fields(
        optional<&T::from_attributes>(
            "from_attributes", "Attributes whose values form the name; all of them are required."),
        optional<&T::separator>("separator", "Separator between the values."),
        block<&T::to_attributes>("to_attributes", "Extracts attributes from the name."));
  }
  bool operator==(const NameArguments&) const = default;
};

struct StatusArguments {
  std::string code;
  std::string description;

  static constexpr auto schema() {
    using T = StatusArguments;
    return fields(
        required<&T::code>("code", "Ok, Error or Unset."),
        optional<&T::description>("description", "Description of the error, for the code Error."));
  }
  Result<> validate() const {
    if (code != "Ok" && code != "Error" && code != "Unset") {
      return fail(fmt::format("status code is set to an invalid value of \"{}\"", code));
    }
    if (code == "Error" || description.empty()) return {};
    return fail("status description should be empty for non-error status codes");
  }
  bool operator==(const StatusArguments&) const = default;
};

struct Arguments {
  std::optional<MatchArguments> include;
  std::optional<MatchArguments> exclude;
  std::optional<NameArguments> name;
  std::optional<StatusArguments> status;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(block<&T::include>("include", "Selects the spans to change; all by default."),
                  block<&T::exclude>("exclude", "Selects metrics that stay unchanged."),
                  block<&T::name>("name", "How to change names and extract attributes."),
                  block<&T::status>("status", "Status to set."),
                  required_block<&T::output>("output", "Components that receive the telemetry."),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
};

struct Program {
  ItemChoice choice;
  NameArguments name;
  std::vector<SearchExpression> rules;
  std::optional<StatusArguments> status;

  void apply(otlp::Span& span, Scratch& scratch) const {
    name_from_attributes(span, scratch);
    for (const SearchExpression& rule : rules) {
      if (attributes_from_name(rule, span, scratch) && name.to_attributes->break_after_match) break;
    }
    if (!status) return;
    otlp::Status& changed = span.status.edit();
    changed.code = status->code == "Ok" ? 1 : status->code == "Error" ? 2 : 0;
    changed.message = scratch.keep(std::string_view(status->description));
  }

 private:
  void name_from_attributes(otlp::Span& span, Scratch& scratch) const {
    if (name.from_attributes.empty()) return;
    std::string text;
    for (const std::string& key : name.from_attributes) {
      const otlp::AnyValue* value = span.attributes.find(key);
      if (value == nullptr) return;
      if (&key != &name.from_attributes.front()) text += name.separator;
      const bool is_scalar = value->is(otlp::AnyKind::text) || value->is(otlp::AnyKind::integer) ||
                             value->is(otlp::AnyKind::boolean);
      if (value->is(otlp::AnyKind::real)) {
        append_fixed(value->as_real(), text);
      } else if (is_scalar) {
        value->append_text(text);
      } else {
        text += "<unknown-attribute-type>";
      }
    }
    span.name = scratch.keep(std::string_view(text));
  }

  bool attributes_from_name(const SearchExpression& rule, otlp::Span& span,
                            Scratch& scratch) const {
    const auto& names = rule.group_names();
    std::vector<std::string_view> groups(names.size());
    const std::string_view before = span.name;
    if (!rule.search(before, groups)) return false;
    std::string changed;
    size_t copied = 0;
    for (size_t i = 1; i < names.size(); ++i) {
      if (names[i].empty() || groups[i].data() == nullptr) continue;
      const std::string_view key = scratch.keep(std::string_view(names[i]));
      span.attributes.set(scratch, key, otlp::AnyValue::text(groups[i]));
      const auto at = static_cast<size_t>(groups[i].data() - before.data());
      if (at < copied) continue;  // The group is nested in an earlier one.
      changed += before.substr(copied, at - copied);
      fmt::format_to(std::back_inserter(changed), "{{{}}}", names[i]);
      copied = at + groups[i].size();
    }
    changed += before.substr(copied);
    if (!name.to_attributes->keep_original_name)
      span.name = scratch.keep(std::string_view(changed));
    return true;
  }
};

class SpanProcessor final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::traces && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    // Without an output for traces, nothing is done, and no error matters.
    if (arguments.output.traces.empty()) return {};
    auto program = std::make_shared<Program>();
    program->name = arguments.name.value_or(NameArguments());
    program->status = arguments.status;
    const bool has_rules =
        program->name.to_attributes && !program->name.to_attributes->rules.empty();
    if (program->name.from_attributes.empty() && !has_rules && !program->status) {
      return fail(
          "error creating \"span\" processor: either \"from_attributes\" or \"to_attributes\" "
          "must be specified in \"name:\" or \"setStatus\" must be specified");
    }
    constexpr otlp::Signal traces[] = {otlp::Signal::traces};
    TRY(program->choice, ItemChoice::create(arguments.include, arguments.exclude, traces));
    if (program->name.to_attributes) {
      for (const std::string& rule : program->name.to_attributes->rules) {
        auto expression = SearchExpression::create(rule);
        if (!expression) return fail(fmt::format("invalid regexp pattern {}", rule));
        program->rules.push_back(*std::move(expression));
      }
    }
    program_.set(std::move(program));
    return {};
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Program> program = program_.get();
    EditedBatch edited(batch, options().clock);
    TRY(edited.visit(ottl::Level::span, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      if (program->choice.chooses(context)) program->apply(context.span->edit(), context.scratch);
      return ottl::Verdict::keep;
    }));
    return pass(std::move(edited));
  }

  Current<Program> program_;
};

}  // namespace
}  // namespace alloy::otelcol::span

namespace alloy {

extern constexpr ComponentType otelcol_processor_span = {
    .name = "otelcol.processor.span",
    .doc = "Names spans after their attributes, and extracts attributes from their names.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::span::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::span::SpanProcessor>>,
};

}  // namespace alloy
