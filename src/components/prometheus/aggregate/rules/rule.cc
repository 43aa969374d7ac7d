#include "components/prometheus/aggregate/rules/rule.h"

#include <algorithm>
#include <array>
#include <bit>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/formats/float_text.h"
#include "base/protobuf.h"
#include "base/text.h"

namespace alloy::prometheus::aggregate {
namespace {

// Indexed by the output's function.
constexpr std::array<std::string_view, 6> function_names = {"sum",     "min",   "max",
                                                            "average", "count", "quantile"};

Result<std::vector<Output>> outputs_of(const RuleArguments& arguments) {
  std::vector<Output> outputs;
  for (const std::string& name : arguments.outputs) {
    const auto index = std::ranges::find(function_names, name) - function_names.begin();
    if (index >= Output::quantile) {
      return fail(
          fmt::format("unknown output {}: use sum, min, max, average or count", quote(name)));
    }
    if (std::ranges::count(arguments.outputs, name) > 1)
      return fail(fmt::format("outputs contains {} twice", quote(name)));
    outputs.push_back({.function = static_cast<Output::Function>(index)});
  }
  for (const double rank : arguments.quantiles) {
    if (!(rank >= 0 && rank <= 1))
      return fail(fmt::format("the quantile {} isn't between 0 and 1", rank));
    if (std::ranges::count(arguments.quantiles, rank) > 1)
      return fail(fmt::format("quantiles contains {} twice", rank));
    outputs.push_back({.function = Output::quantile, .rank = rank});
  }
  if (outputs.empty()) return fail("a rule needs at least one output or quantile");
  return outputs;
}

Result<Kind> parse_kind(std::string_view type) {
  if (type == "auto") return Kind::unknown;
  if (type == "counter") return Kind::counter;
  if (type == "gauge") return Kind::gauge;
  return fail(fmt::format("unknown type {}: use auto, counter or gauge", quote(type)));
}

uint64_t key_of(const RuleArguments& arguments) {
  const std::string text = fmt::format(
      "{} {} {} {} {} {}", arguments.by ? "by" : "without",
      fmt::join(arguments.by ? *arguments.by : *arguments.without, ","), arguments.type,
      fmt::join(arguments.outputs, ","), fmt::join(arguments.quantiles, ","), arguments.prefix);
  const Label whole{arguments.match, text};
  return stable_hash({&whole, 1});
}

}  // namespace

Kind kind_of(FamilyType type) {
  if (type == FamilyType::unknown) return Kind::unknown;
  const bool counts =
      type == FamilyType::counter || type == FamilyType::histogram || type == FamilyType::summary;
  return counts ? Kind::counter : Kind::gauge;
}

Kind labelled_kind(std::span<const Label> labels) {
  const std::string_view type = value_of(labels, "__type__");
  if (type == "counter" || type == "histogram" || type == "summary") return Kind::counter;
  return type.empty() || type == "unknown" ? Kind::unknown : Kind::gauge;
}

Kind guess_kind(std::span<const Label> labels) {
  return has_counter_name(labels) ? Kind::counter : Kind::gauge;
}

void Output::rename(LabelBuilder& labels) const {
  if (function == sum) return;
  const std::string name =
      fmt::format("{}:{}", labels.get(metric_name_label), function_names[function]);
  labels.set(metric_name_label, labels.keep(name));
  labels.erase("__type__");
  if (function == quantile) labels.set("quantile", labels.keep(format_float(rank)));
}

Result<Rule> Rule::create(const RuleArguments& arguments) {
  Rule rule;
  auto selector = SeriesSelector::parse(arguments.match);
  if (!selector) return fail("match: " + selector.error().message());
  rule.match = arguments.match;
  rule.selector = *std::move(selector);
  rule.grouping = {.by = arguments.by, .without = arguments.without};
  TRY(rule.grouping.validate());
  TRY(rule.kind, parse_kind(arguments.type));
  TRY(rule.outputs, outputs_of(arguments));
  rule.keeps_name = arguments.prefix.empty() &&
                    std::ranges::count(rule.outputs, Output::sum, &Output::function) > 0;
  if (arguments.keep_input && rule.keeps_name)
    return fail("keep_input needs a prefix, or queries would add the sum to its own input");
  rule.prefix = arguments.prefix;
  rule.keeps_input = arguments.keep_input;
  rule.ends_input = arguments.end_input;
  rule.key = key_of(arguments);
  protobuf::append_varint(rule.recipe, static_cast<uint64_t>(rule.kind));
  for (const Output& output : rule.outputs) {
    protobuf::append_varint(rule.recipe, output.function);
    if (output.function == Output::quantile) protobuf::append_double(rule.recipe, output.rank);
  }
  return rule;
}

RulePointer Rule::from_recipe(uint64_t key, std::string_view recipe) {
  constexpr size_t outputs_max = 256;
  Rule rule;
  rule.key = key;
  ProtobufReader in(recipe);
  const uint64_t kind = in.varint();
  if (kind > static_cast<uint64_t>(Kind::gauge)) return nullptr;
  rule.kind = static_cast<Kind>(kind);
  while (!in.is_broken() && !in.at_end() && rule.outputs.size() <= outputs_max) {
    const uint64_t function = in.varint();
    const double rank = function == Output::quantile ? std::bit_cast<double>(in.fixed(8)) : 0;
    if (function > Output::quantile || !(rank >= 0 && rank <= 1)) return nullptr;
    rule.outputs.push_back({.function = static_cast<Output::Function>(function), .rank = rank});
  }
  if (in.is_broken() || rule.outputs.empty() || rule.outputs.size() > outputs_max) return nullptr;
  rule.recipe = recipe;
  return std::make_shared<const Rule>(std::move(rule));
}

void Rule::reduce(LabelBuilder& labels) const {
  labels.erase_if([this](const Label& label) { return !grouping.keeps(label.name); });
  if (prefix.empty()) return;
  labels.set(metric_name_label, labels.keep(prefix + std::string(labels.get(metric_name_label))));
}

}  // namespace alloy::prometheus::aggregate
