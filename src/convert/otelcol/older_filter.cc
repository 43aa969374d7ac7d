#include "convert/otelcol/older_filter.h"

#include <algorithm>
#include <optional>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/settings_reader.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert::otelcol {
namespace {

// Maps a property of `include` or `exclude` to the OTTL path that it tests.
struct FilterProperty {
  enum class Form : unsigned char { any_text, any_kind, all_attributes, all_libraries, severity };
  std::string_view name;
  std::string_view path;
  Form form = Form::any_text;
};
using enum FilterProperty::Form;

constexpr FilterProperty metric_properties[] = {
    {"metric_names", "name"}, {"resource_attributes", "resource.attributes", all_attributes}};
constexpr FilterProperty log_properties[] = {
    {"bodies", "String(body)"},
    {"severity_texts", "severity_text"},
    {"severity_number", "severity_number", severity},
    {"record_attributes", "attributes", all_attributes},
    {"resource_attributes", "resource.attributes", all_attributes}};
constexpr FilterProperty span_properties[] = {
    {"services", R"(resource.attributes["service.name"])"},
    {"span_names", "name"},
    {"span_kinds", "kind.deprecated_string", any_kind},
    {"libraries", "instrumentation_scope", all_libraries},
    {"attributes", "attributes", all_attributes},
    {"resources", "resource.attributes", all_attributes}};

constexpr std::string_view kinds_of_spans[] = {"SPAN_KIND_INTERNAL", "SPAN_KIND_SERVER",
                                               "SPAN_KIND_CLIENT", "SPAN_KIND_PRODUCER",
                                               "SPAN_KIND_CONSUMER"};

using Condition = std::optional<std::string>;  // Empty if OTTL has no equivalent.

Condition condition_of_text(std::string_view path, const YamlNode& text,
                            std::string_view match_type) {
  if (!text.is_scalar() || has_variable(text.text)) return std::nullopt;
  if (match_type == "strict") return fmt::format("{} == {}", path, quote(text.text));
  if (match_type == "regexp") return fmt::format("IsMatch({}, {})", path, quote(text.text));
  return std::nullopt;
}

Condition condition_of_attribute(std::string_view map, const YamlNode& attribute,
                                 std::string_view match_type) {
  // The Collector's own examples capitalise `key` and `value`.
  const YamlNode* key = nullptr;
  const YamlNode* value = nullptr;
  for (const YamlMember& member : attribute.members) {
    const std::string name = ascii::lower(member.key);
    if (name != "key" && name != "value") return std::nullopt;
    (name == "key" ? key : value) = &member.value;
  }
  if (key == nullptr || key->text.empty() || has_variable(key->text)) return std::nullopt;
  const std::string path = fmt::format("{}[{}]", map, quote(key->text));
  if (value == nullptr || value->is_null()) return path + " != nil";
  if (match_type == "strict" && value->is_scalar()) {
    const auto typed = stdlib::resolve_yaml_scalar(value->tag, value->text);
    if (typed && typed->is_boolean()) return fmt::format("{} == {}", path, typed->as_boolean());
    if (typed && typed->is_number())
      return fmt::format("{} == {}", path, typed->as_number().to_string());
  }
  Condition matches = condition_of_text(path, *value, match_type);
  if (!matches || match_type == "strict") return matches;
  // The type is checked, since IsMatch would also match the text form of lists, maps and bytes.
  return fmt::format("(IsString({0}) or IsInt({0}) or IsDouble({0}) or IsBool({0})) and {1}", path,
                     *matches);
}

Condition condition_of_library(std::string_view scope, const YamlNode& library,
                               std::string_view match_type) {
  if (library.find("name") == nullptr) return std::nullopt;
  std::vector<std::string> parts;
  for (const YamlMember& member : library.members) {
    if (member.key == "version" && member.value.is_null()) continue;
    const Condition part =
        condition_of_text(fmt::format("{}.{}", scope, member.key), member.value, match_type);
    if (!part || (member.key != "name" && member.key != "version")) return std::nullopt;
    parts.push_back(*part);
  }
  return fmt::format("{}", fmt::join(parts, " and "));
}

Condition condition_of_severity(const YamlNode& given) {
  const std::string lowest = ascii::upper(given.text_of("min"));
  const size_t known = given.find("match_undefined") == nullptr ? 1 : 2;
  if (lowest.empty() || given.members.size() != known ||
      !std::ranges::all_of(lowest, ascii::is_letter_or_digit))
    return std::nullopt;
  return fmt::format("severity_number >= {}{}{}",
                     ascii::is_digits(lowest) ? "" : "SEVERITY_NUMBER_", lowest,
                     given.is_true("match_undefined") ? " or severity_number == 0" : "");
}

Condition condition_of_property(const FilterProperty& property, const YamlNode& given,
                                std::string_view match_type) {
  if (property.form == severity) return condition_of_severity(given);
  if (given.items.empty()) return std::nullopt;
  const bool is_text = property.form == any_text || property.form == any_kind;
  const auto condition_of = is_text                          ? condition_of_text
                            : property.form == all_libraries ? condition_of_library
                                                             : condition_of_attribute;
  std::vector<std::string> parts;
  for (const YamlNode& item : given.items) {
    // A misspelt kind in `include` would drop every span.
    if (property.form == any_kind && match_type == "strict" && !contains(kinds_of_spans, item.text))
      return std::nullopt;
    const Condition part = condition_of(property.path, item, match_type);
    if (!part) return std::nullopt;
    parts.push_back(*part);
  }
  return fmt::format("{}", fmt::join(parts, is_text ? " or " : " and "));
}

// Returns a condition for each property, or none if one of them has no equivalent.
std::vector<std::string> conditions_of_choice(const YamlNode& choice,
                                              std::span<const FilterProperty> properties) {
  std::vector<std::string> conditions;
  for (const YamlMember& member : choice.members) {
    // The setting `regexp` is ignored, as it only sizes a cache.
    if (member.key == "match_type" || member.key == "regexp") continue;
    const auto property = std::ranges::find(properties, member.key, &FilterProperty::name);
    if (property == properties.end()) return {};
    const Condition condition =
        condition_of_property(*property, member.value, choice.text_of("match_type"));
    if (!condition) return {};
    conditions.push_back(fmt::format("({})", *condition));
  }
  return conditions;
}

struct FilteredSignal {
  std::string_view theirs;
  std::string_view ours;
  std::string_view context;
  std::span<const FilterProperty> properties;
  std::string_view joint_of_exclusion = " and ";
};
// The Collector excludes the resources and the names of metrics independently of each other.
constexpr FilteredSignal filtered_signals[] = {
    {"metrics", "metrics", "metric", metric_properties, " or "},
    {"logs", "logs", "log_record", log_properties},
    {"spans", "traces", "span", span_properties}};

// The Collector takes a text with commas for a list, and an empty property for none.
void tidy_choice(Settings choice, std::span<const FilterProperty> properties) {
  for (const FilterProperty& property : properties) {
    YamlNode* const given = choice.find(property.name);
    if (given == nullptr) continue;
    const bool has_texts = property.form == any_text || property.form == any_kind;
    if (has_texts && given->is_scalar()) *given = split_at_commas(*given);
    if (given->is_null() || (given->is_list() && given->items.empty()))
      choice.use_up(property.name);
  }
}

void reshape_choice(Settings settings, const FilteredSignal& signal, std::string_view name) {
  const YamlNode* of_signal = settings.find(signal.theirs);
  const YamlNode* choice = of_signal == nullptr ? nullptr : of_signal->find(name);
  if (choice == nullptr) return;
  if (choice->is_null()) return settings.at(signal.theirs).use_up(name);
  if (choice->is_map()) tidy_choice(settings.at(signal.theirs).at(name), signal.properties);
  const YamlNode* expressions = choice->find("expressions");
  const bool is_expr = signal.theirs == "metrics" && choice->text_of("match_type") == "expr";
  if (is_expr && expressions != nullptr && expressions->is_list() && choice->members.size() == 2) {
    settings.at(signal.theirs).set(fmt::format("{}_expressions", name), YamlNode(*expressions));
    return settings.at(signal.theirs).use_up(name);
  }
  // For metrics and logs, the Collector ignores an `include` or `exclude` without properties.
  if (signal.theirs != "spans" && choice->members.size() == 1 &&
      choice->find("match_type") != nullptr)
    return settings.at(signal.theirs).remove(name);
  const auto conditions = conditions_of_choice(*choice, signal.properties);
  if (conditions.empty()) return;
  settings.at(signal.theirs).use_up(name);
  if (of_signal->members.empty()) settings.remove(signal.theirs);
  Settings ours = settings.at(signal.ours);
  if (!ours.has(signal.context)) ours.set(signal.context, {.kind = YamlNode::Kind::list});
  ours.find(signal.context)
      ->items.push_back(text_node(
          name == "include" ? fmt::format("not ({})", fmt::join(conditions, " and "))
                            : fmt::format("{}", fmt::join(conditions, signal.joint_of_exclusion))));
}

}  // namespace

void reshape_older_filter(Settings settings) {
  for (const FilteredSignal& signal : filtered_signals)
    for (const std::string_view name : {"include", "exclude"})
      reshape_choice(settings, signal, name);
  if (const YamlNode* spans = settings.find("spans");
      spans != nullptr && (spans->is_null() || (spans->is_map() && spans->members.empty())))
    settings.use_up("spans");
}

}  // namespace alloy::convert::otelcol
