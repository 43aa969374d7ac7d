// otelcol.processor.attributes changes the attributes of spans, log records and data points.
#include <algorithm>
#include <bit>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/current.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/item_matcher.h"
#include "components/otelcol/shared/processing/processor.h"
#include "text/digest.h"
#include "text/go_strings.h"
#include "text/number_text.h"

namespace alloy::otelcol::attributes {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;

struct ActionArguments {
  std::string key;
  Value value;
  Value default_value;
  std::string pattern;
  std::string from_attribute;
  std::string from_context;
  std::string converted_type;
  std::string action;

  static constexpr auto schema() {
    using T = ActionArguments;
    return fields(
        optional<&T::key>("key", "Name of the attribute."),
        optional<&T::value>("value", "Value to set."),
        optional<&T::default_value>("default_value", "Value to set if the source has none.").ours(),
        optional<&T::pattern>("pattern",
                              "Regular expression: for `delete` and `hash`, it matches names of "
                              "attributes; for `extract`, its named groups become attributes."),
        optional<&T::from_attribute>("from_attribute", "Copies the value from another attribute."),
        optional<&T::from_context>("from_context",
                                   "Copies the value from the client's request: `metadata.<name>`, "
                                   "`auth.<name>` or `client.address`."),
        optional<&T::converted_type>("converted_type",
                                     "Type for `convert`: int, double or string."),
        required<&T::action>(
            "action", "What to do: insert, update, upsert, delete, hash, extract or convert."));
  }
};

struct Arguments {
  bool of_resource = false;
  std::optional<MatchArguments> include;
  std::optional<MatchArguments> exclude;
  std::vector<ActionArguments> actions;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::of_resource>(
                      "of_resource",
                      "Whether to change the attributes of resources instead of those of items.")
                      .ours(),
                  block<&T::include>("include", "Selects the items to change; all by default."),
                  block<&T::exclude>("exclude", "Selects items that stay unchanged."),
                  blocks<&T::actions>("action", "Changes to the attributes, in order."),
                  required_block<&T::output>("output", "Components that receive the telemetry."),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (of_resource && (include || exclude))
      return fail("include and exclude select items, so they can't be used with of_resource");
    std::string errors;
    for (size_t i = 0; i < actions.size(); ++i) {
      const std::string name = to_lower(actions[i].action);
      const bool takes_pattern = name == "delete" || name == "hash";
      if (!actions[i].key.empty() || (takes_pattern && !actions[i].pattern.empty())) continue;
      if (!errors.empty()) errors += '\n';
      fmt::format_to(std::back_inserter(errors),
                     "validation failed for action block number {}: the action {} requires {}",
                     i + 1, actions[i].action,
                     takes_pattern ? "at least the key argument or the pattern argument to be set"
                                   : "the key argument to be set");
    }
    if (errors.empty()) return {};
    return fail(errors);
  }
};

// The hash of a value; none for lists, maps and bytes.
std::string hash_of(const AnyValue& value) {
  if (value.is(AnyKind::integer) || value.is(AnyKind::real)) {
    uint64_t bits = value.is(AnyKind::real) ? std::bit_cast<uint64_t>(value.as_real())
                                            : static_cast<uint64_t>(value.as_integer());
    std::string bytes;
    for (int i = 0; i < 8; ++i, bits >>= 8) bytes += static_cast<char>(bits & 0xff);
    return sha256_hex(bytes);
  }
  if (value.is(AnyKind::boolean))
    return sha256_hex(std::string(1, value.as_boolean() ? '\1' : '\0'));
  return value.is(AnyKind::text) ? sha256_hex(value.as_text()) : std::string();
}

// The value in another type; nothing if that is impossible.
std::optional<AnyValue> converted(const AnyValue& value, std::string_view type, Scratch& scratch) {
  if (type == "string") return AnyValue::text(scratch.keep(std::string_view(value.to_text())));
  if (value.is(AnyKind::boolean)) {
    return type == "int" ? AnyValue::integer(value.as_boolean() ? 1 : 0)
                         : AnyValue::real(value.as_boolean() ? 1 : 0);
  }
  if (value.is(AnyKind::text) && type == "int") {
    const auto number = parse_integer(value.as_text());
    return number ? std::optional(AnyValue::integer(*number)) : std::nullopt;
  }
  if (value.is(AnyKind::text)) {
    const auto number = parse_double(value.as_text());
    return number ? std::optional(AnyValue::real(*number)) : std::nullopt;
  }
  if (value.is(AnyKind::integer) && type == "double") {
    return AnyValue::real(static_cast<double>(value.as_integer()));
  }
  if (value.is(AnyKind::real) && type == "int" && std::abs(value.as_real()) < 0x1p63) {
    return AnyValue::integer(static_cast<int64_t>(value.as_real()));
  }
  return std::nullopt;
}

// Returns a value from the sender's request. Several values are joined with ";".
std::optional<std::string> context_value(const otlp::ClientContext* client, std::string_view name) {
  if (client == nullptr) return std::nullopt;
  if (name == "client.address") {
    std::string_view address = client->peer_address;
    address = address.substr(0, address.rfind(':'));
    if (address.starts_with('[') && address.ends_with(']')) {
      address = address.substr(1, address.size() - 2);
    }
    return std::string(address);
  }
  if (name.starts_with("auth.")) {
    for (const auto& [key, value] : client->authenticated)
      if (key == name.substr(5)) return value;
    return std::nullopt;
  }
  if (name.starts_with("metadata.")) name.remove_prefix(9);
  const std::vector<std::string>* values = client->find(ascii::lower(name));
  if (values == nullptr) return std::nullopt;
  return fmt::format("{}", fmt::join(*values, ";"));
}

enum class UnnamedGroups : unsigned char { refused, skipped };

class Action {
 public:
  static Result<Action> create(const ActionArguments& arguments, UnnamedGroups unnamed) {
    Action action(arguments);
    action.arguments_.action = to_lower(arguments.action);
    TRY(action.check());
    if (!arguments.pattern.empty()) {
      auto pattern = SearchExpression::create(arguments.pattern);
      if (!pattern) {
        return error(
            fmt::format(". Field \"pattern\" has invalid pattern: \"{}\"", arguments.pattern));
      }
      action.pattern_ = *std::move(pattern);
    }
    if (action.arguments_.action == "extract") TRY(action.check_groups(unnamed));
    return action;
  }

  void apply(otlp::Attributes& attributes, const otlp::ClientContext* client,
             Scratch& scratch) const {
    if (arguments_.action == "delete" || arguments_.action == "hash") {
      return apply_to_keys(attributes, scratch);
    }
    AnyValue* known = attributes.find(arguments_.key);
    if (arguments_.action == "extract") {
      if (known != nullptr && known->is(AnyKind::text))
        extract(known->as_text(), attributes, scratch);
    } else if (arguments_.action == "convert") {
      if (known == nullptr) return;
      if (const auto value = converted(*known, arguments_.converted_type, scratch)) *known = *value;
    } else if (known != nullptr ? arguments_.action != "insert" : arguments_.action != "update") {
      auto value = source(attributes, client, scratch);
      if (!value && !arguments_.default_value.is_null())
        value = any_value_of(arguments_.default_value, scratch);
      if (value) {
        attributes.set(scratch, scratch.keep(std::string_view(arguments_.key)), *value);
      }
    }
  }
  // Adds the span or log attributes that this action reads or changes to `used`.
  template <class Item>
  void add_to(otlp::UsedFields& used) const {
    const bool is_for_matches = pattern_ && arguments_.action != "extract";
    if (is_for_matches) return used.add(&Item::attributes);
    for (const std::string* key : {&arguments_.key, &arguments_.from_attribute}) {
      if (!key->empty()) used.add_attribute(&Item::attributes, *key);
    }
    if (!pattern_) return;
    for (const std::string& name : pattern_->group_names()) {
      used.add_attribute(&Item::attributes, name);
    }
  }

 private:
  explicit Action(const ActionArguments& arguments) : arguments_(arguments) {}

  static std::unexpected<Error> error(std::string_view what) {
    return fail(fmt::format("error creating AttrProc{}", what));
  }
  std::unexpected<Error> unused(std::string_view fields) const {
    return error(fmt::format(". Action \"{}\" does not use {} must not be specified",
                             arguments_.action, fields));
  }

  // Checks that the action has the fields that it needs, and no others.
  Result<> check() const {
    const std::string& name = arguments_.action;
    const ActionArguments& has = arguments_;
    const int sources = (has.value.is_null() ? 0 : 1) + (has.from_attribute.empty() ? 0 : 1) +
                        (has.from_context.empty() ? 0 : 1);
    if (name == "insert" || name == "update" || name == "upsert") {
      if (sources == 0 && has.default_value.is_null()) {
        return error(
            ". Either field \"value\", \"from_attribute\", \"from_context\", or \"default_value\" "
            "must "
            "be specified");
      }
      if (sources > 1) return error(" due to multiple value sources being set");
      if (!has.pattern.empty()) return unused("the \"pattern\" field. This");
    } else if (name == "delete" || name == "hash") {
      if (!has.value.is_null() || !has.from_attribute.empty()) {
        return unused("\"value\" or \"from_attribute\" field. These");
      }
    } else if (name == "extract") {
      if (sources > 0) return unused("a value source field. These");
      if (has.pattern.empty()) {
        return error(" due to missing required field \"pattern\" for action \"extract\"");
      }
    } else if (name == "convert") {
      return check_conversion(sources > 0);
    } else {
      return error(fmt::format(" due to unsupported action \"{}\"", name));
    }
    if (!has.converted_type.empty()) return unused("the \"converted_type\" field. This");
    return {};
  }

  Result<> check_conversion(bool has_source) const {
    if (has_source || !arguments_.pattern.empty()) {
      return unused("value sources or \"pattern\" field. These");
    }
    const std::string& type = arguments_.converted_type;
    if (type == "int" || type == "double" || type == "string") return {};
    if (type.empty()) {
      return error(" due to missing required field \"converted_type\" for action \"convert\"");
    }
    return error(fmt::format(
        " due to invalid value \"{}\" in field \"converted_type\" for action \"convert\"", type));
  }

  Result<> check_groups(UnnamedGroups unnamed) const {
    const auto& names = pattern_->group_names();
    if (names.size() < 2) return error(". Field \"pattern\" contains no named matcher groups");
    if (unnamed == UnnamedGroups::refused &&
        std::find(names.begin() + 1, names.end(), "") != names.end()) {
      return error(". Field \"pattern\" contains at least one unnamed matcher group");
    }
    return {};
  }

  bool is_meant(std::string_view key) const {
    return (!arguments_.key.empty() && key == arguments_.key) ||
           (pattern_ && pattern_->matches(key));
  }
  void apply_to_keys(otlp::Attributes& attributes, Scratch& scratch) const {
    if (arguments_.action == "delete") {
      attributes.erase_if([&](const otlp::KeyValue& pair) { return is_meant(pair.key); });
      return;
    }
    for (otlp::KeyValue& pair : attributes) {
      const auto hash = [&] {
        pair.value = AnyValue::text(scratch.keep(std::string_view(hash_of(pair.value))));
      };
      // An attribute that matches both the key and the pattern is hashed twice, as in Grafana
      // Alloy.
      if (!arguments_.key.empty() && pair.key == arguments_.key) hash();
      if (pattern_ && pattern_->matches(pair.key)) hash();
    }
  }

  void extract(std::string_view text, otlp::Attributes& attributes, Scratch& scratch) const {
    const auto& names = pattern_->group_names();
    std::vector<std::string_view> groups(names.size());
    if (!pattern_->search(text, groups)) return;
    for (size_t i = 1; i < names.size(); ++i) {
      if (names[i].empty()) continue;
      attributes.set(scratch, scratch.keep(std::string_view(names[i])), AnyValue::text(groups[i]));
    }
  }

  std::optional<AnyValue> source(const otlp::Attributes& attributes,
                                 const otlp::ClientContext* client, Scratch& scratch) const {
    if (!arguments_.from_attribute.empty()) {
      const AnyValue* from = attributes.find(arguments_.from_attribute);
      return from ? std::optional(from->deep_copy(scratch)) : std::nullopt;
    }
    if (!arguments_.value.is_null()) return any_value_of(arguments_.value, scratch);
    if (arguments_.from_context.empty()) return std::nullopt;
    const auto text = context_value(client, arguments_.from_context);
    return text ? std::optional(AnyValue::text(scratch.keep(std::string_view(*text))))
                : std::nullopt;
  }

  ActionArguments arguments_;
  std::optional<SearchExpression> pattern_;
};

struct Program {
  bool of_resource = false;
  ItemChoice choice;
  std::vector<Action> actions;
  otlp::UsedFields used_of_spans;
  otlp::UsedFields used_of_logs;

  void find_used_fields() {
    choice.add_to(used_of_spans, otlp::Signal::traces);
    choice.add_to(used_of_logs, otlp::Signal::logs);
    for (const Action& action : actions) {
      action.add_to<otlp::Span>(used_of_spans);
      action.add_to<otlp::LogRecord>(used_of_logs);
    }
  }
};

std::vector<otlp::Signal> signals_of(const OutputArguments& output) {
  std::vector<otlp::Signal> signals;
  if (!output.traces.empty()) signals.push_back(otlp::Signal::traces);
  if (!output.metrics.empty()) signals.push_back(otlp::Signal::metrics);
  if (!output.logs.empty()) signals.push_back(otlp::Signal::logs);
  return signals;
}

class AttributesProcessor final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    auto program = std::make_shared<Program>();
    const std::vector<otlp::Signal> signals = signals_of(arguments.output);
    // Without an output the processor does nothing, so errors in its actions don't matter.
    if (signals.empty()) return {};
    for (const ActionArguments& each : arguments.actions) {
      auto action = Action::create(
          each, arguments.of_resource ? UnnamedGroups::skipped : UnnamedGroups::refused);
      if (!action) {
        return std::unexpected(std::move(action).error().with_context(fmt::format(
            "error with key \"{}\" ({}-th action)", each.key, program->actions.size())));
      }
      program->actions.push_back(*std::move(action));
    }
    TRY(program->choice, ItemChoice::create(arguments.include, arguments.exclude, signals));
    program->of_resource = arguments.of_resource;
    program->find_used_fields();
    program_.set(std::move(program));
    return {};
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Program> program = program_.get();
    EditedBatch edited(batch, options().clock);
    if (program->of_resource) {
      const auto change = [&](ottl::Context& context) -> Result<ottl::Verdict> {
        for (const Action& action : program->actions)
          action.apply(context.resource->edit().attributes, context.client, context.scratch);
        return ottl::Verdict::keep;
      };
      TRY(edited.visit(ottl::Level::resource, change, ottl::Hollow::keep, nullptr));
      return pass(std::move(edited));
    }
    const ottl::Level level = batch.signal == otlp::Signal::traces    ? ottl::Level::span
                              : batch.signal == otlp::Signal::metrics ? ottl::Level::datapoint
                                                                      : ottl::Level::log;
    const auto visit = [&](ottl::Context& context) -> Result<ottl::Verdict> {
      if (program->choice.chooses(context)) {
        otlp::Attributes& attributes =
            context.span ? context.span->edit().attributes
            : context.log
                ? context.log->edit().attributes
                : *context.point.visit([](const auto& p) { return &p.edit().attributes; });
        for (const Action& action : program->actions) {
          action.apply(attributes, context.client, context.scratch);
        }
      }
      return ottl::Verdict::keep;
    };
    const bool is_traces = batch.signal == otlp::Signal::traces;
    TRY(edited.visit(level, visit, ottl::Hollow::keep,
                     is_traces ? &program->used_of_spans : &program->used_of_logs));
    return pass(std::move(edited));
  }

  Current<Program> program_;
};

}  // namespace
}  // namespace alloy::otelcol::attributes

namespace alloy {

extern constexpr ComponentType otelcol_processor_attributes = {
    .name = "otelcol.processor.attributes",
    .doc = "Changes attributes of spans, log records and data points.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::attributes::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::attributes::AttributesProcessor>>,
};

}  // namespace alloy
