#include "convert/otelcol/settings_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/missing_settings.h"
#include "convert/otelcol/sources.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "text/number_text.h"
#include "values/argument_credentials.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert::otelcol {
namespace {

// Tells whether the type accepts a text with variables, which later becomes an expression.
bool is_text(const MemberType& type) {
  return type.kind == MemberKind::string || type.kind == MemberKind::secret ||
         type.kind == MemberKind::optional_secret || type.kind == MemberKind::any;
}

// The Collector takes a text for a list, too, with commas between the elements.
bool is_joined_list(const YamlNode& node, const MemberType& type) {
  return node.is_scalar() && type.kind == MemberKind::list && is_text(*type.element);
}

// The Collector reads a duration without a unit as nanoseconds.
YamlNode with_nanoseconds(YamlNode durations) {
  if (durations.is_scalar() && durations.tag.empty() && parse_integer(durations.text))
    durations.text += "ns";
  for (YamlNode& item : durations.items) item = with_nanoseconds(std::move(item));
  return durations;
}

}  // namespace

YamlNode as_map_of_texts(const YamlNode& node) {
  const auto is_pair = [](const YamlNode& item) {
    return item.members.size() == 2 && item.find("name") != nullptr &&
           item.find("value") != nullptr;
  };
  YamlNode map = node;
  if (node.is_list() && std::ranges::all_of(node.items, is_pair)) {
    map = {.kind = YamlNode::Kind::map, .line = node.line};
    for (const YamlNode& item : node.items)
      map.members.push_back({std::string(item.text_of("name")), item.line, *item.find("value")});
  }
  for (YamlMember& member : map.members) {
    YamlNode& value = member.value;
    const std::string text(referenced_text(value));
    if (text.empty()) continue;
    value = {.kind = YamlNode::Kind::scalar, .text = text, .tag = "!", .line = value.line};
  }
  return map;
}

YamlNode split_at_commas(const YamlNode& text) {
  YamlNode list;
  list.kind = YamlNode::Kind::list;
  list.line = text.line;
  if (text.text.empty()) return list;
  for (const std::string_view part : split(text.text, ',')) {
    list.items.push_back(text);
    list.items.back().text = part;
  }
  return list;
}

void SettingsReader::read(const YamlNode& map, const Schema& schema, Draft& into) const {
  if (map.is_null()) return;
  if (!map.is_map())
    return reader_.mistake(map.line, fmt::format("{}: expected a map, got {}", component_,
                                                 stdlib::describe_yaml(map)));
  // Renaming may have brought two settings to one place.
  if (const YamlMember* twice = map.find_repeated(); twice != nullptr && used_ != nullptr)
    diagnostics_.add(Severity::warning,
                     fmt::format("{}: {} is set in two places", component_, twice->key),
                     twice->line);
  for (const YamlMember& member : map.members) read_member(member, schema, into);
}

void SettingsReader::read_member(const YamlMember& member, const Schema& schema,
                                 Draft& into) const {
  if (member.key.empty()) {  // An empty key holds the block's label.
    into.label = member.value.text;
    note_use(member.value, used_);
    return;
  }
  FoundField found = find_field(schema, nullptr, member.key);
  // Prometheus' name for an inline certificate lacks the suffix "_pem".
  if (!found) found = find_field(schema, nullptr, fmt::format("{}_pem", member.key));
  if (!found && member.key == "server_name_override")
    found = find_field(schema, nullptr, "server_name");
  if (!found) return report_missing(member);
  const Field& field = *found.field;
  // Grafana Alloy lacks the field, and output with Wiring::by_name must run there too.
  if (field.is_ours && wiring_ == Wiring::by_name &&
      find_missing_setting(component_, member.key).fate == MissingSetting::Fate::left_out)
    return report_missing(member);
  if (wiring_ != Wiring::as_collector || !was_left_out(component_, member.key))
    return read_field(member, field, into);
  SourceReader lenient;
  SettingsReader(lenient, diagnostics_, component_, find_handler_, wiring_, used_)
      .read_field(member, field, into);
  for (const auto& [line, what] : lenient.errors())
    diagnostics_.add(Severity::warning, what + "; it is left out", line);
}

void SettingsReader::read_field(const YamlMember& member, const Field& field, Draft& into) const {
  if (field.kind == FieldKind::attribute) return read_attribute(member, field, into);
  if (field.kind == FieldKind::blocks) return read_blocks(member.value, field, into);
  const MemberType& type = without_optional(*field.type);
  if (type.kind == MemberKind::structure) return read_section(member.value, field, into);
  note_use(member.value, used_);
  if (const Value values = reader_.value(member.value, type); values.is_object())
    for (const auto& [name, value] : values.as_object()->members())
      into.block(field.name).set(name, value);
}

// The Collector lets `enabled` switch any section that may be absent. The TLS settings of a client
// are no such section: they have `insecure` instead.
void SettingsReader::read_section(YamlNode map, const Field& field, Draft& into) const {
  const Schema& schema = without_optional(*field.type).schema();
  const bool is_optional = field.type->kind == MemberKind::optional;
  if (is_optional && !find_field(schema, nullptr, "enabled") &&
      !find_field(schema, nullptr, "insecure")) {
    if (map.says("enabled", false)) return note_use(map, used_);
    if (map.is_true("enabled")) Settings(map, used_).use_up("enabled");
  }
  Draft& block = into.block(field.name);
  block.is_kept = is_optional;
  read(map, schema, block);
}

void SettingsReader::report_missing(const YamlMember& member) const {
  using enum MissingSetting::Fate;
  const auto [fate, effect] = find_missing_setting(component_, member.key);
  const bool is_run = wiring_ == Wiring::as_collector;
  std::string what = fmt::format("{}: there is no counterpart of \"{}\"", component_,
                                 without_credentials(member.key));
  if (fate == unknown || (is_run && fate == essential)) return reader_.mistake(member.line, what);
  if (is_run && fate == misplaced) what += " at this place";
  if (is_run && !effect.empty()) what += fmt::format(", so {}", effect);
  diagnostics_.add(Severity::warning, std::move(what), member.line);
}

void SettingsReader::read_attribute(const YamlMember& member, const Field& field,
                                    Draft& into) const {
  const YamlNode& node = member.value;
  note_use(node, used_);
  const MemberType& type = without_optional(*field.type);
  if (field.is_guard && node.text.empty() && (node.is_null() || node.is_scalar()))
    return read_empty_guard(member, field, into);
  if (type.value_type == ValueType::capsule && !is_text(type) && node.is_scalar()) {
    const std::string handler = find_handler_(node.text);
    // No id has a blank, but `auth: Bearer TOKEN` is a common mistake.
    const std::string first_word = node.text.substr(0, node.text.find(' '));
    if (handler.empty())
      return reader_.mistake(member.line, fmt::format("{}: the extension \"{}\" is not in use",
                                                      component_, first_word));
    return into.set(field.name, Expression{handler});
  }
  // A referenced value has both its raw text and its YAML meaning; text fields get the raw text.
  if (!referenced_text(node).empty() && is_text(type) && type.kind != MemberKind::any)
    return into.set(field.name, Value::string(std::string(referenced_text(node))));
  if (type.kind == MemberKind::map && is_text(*type.element) &&
      type.element->kind != MemberKind::any && !node.is_scalar())
    return into.set(field.name, reader_.value(as_map_of_texts(node), *field.type));
  if (is_joined_list(node, type)) {
    if (!has_variable(node.text))
      return into.set(field.name, reader_.value(split_at_commas(node), type));
    return into.set(field.name,
                    Expression{fmt::format("string.split({}, \",\")",
                                           variable_expression(node.text, ValueType::string))});
  }
  if (node.is_scalar() && has_variable(node.text) && !is_text(type))
    return into.set(field.name, Expression{variable_expression(node.text, type.value_type)});
  const bool is_plain = wiring_ == Wiring::as_collector && node.is_scalar() && node.tag.empty();
  const MemberType& element = type.kind == MemberKind::list ? *type.element : type;
  if (wiring_ == Wiring::as_collector && element.kind == MemberKind::duration)
    return into.set(field.name, reader_.value(with_nanoseconds(node), *field.type));
  Value value = reader_.value(node, *field.type);
  // Written as a value, 1.0 would become an integer.
  if (is_plain && type.kind == MemberKind::any && value.is_number() &&
      value.as_number().kind() == NumberKind::floating &&
      parse_integer(value.as_number().to_string()))
    return into.set(field.name, Expression{value.as_number().to_string() + ".0"});
  into.set(field.name, std::move(value));
}

// Only an empty literal turns a guard off on purpose, so an empty reference must not become one.
void SettingsReader::read_empty_guard(const YamlMember& member, const Field& field,
                                      Draft& into) const {
  const bool is_choice =
      member.value.tag != empty_reference_tag && member.value.tag != referenced_null_tag;
  if (is_text(without_optional(*field.type))) {
    if (!is_choice) return into.set(field.name, Expression{R"(sys.env(""))"});
    if (member.value.is_scalar()) return into.set(field.name, Value::string(""));
  } else if (!is_choice || member.value.is_scalar()) {
    return reader_.mistake(member.line,
                           fmt::format("{}: {} names no authenticator", component_, field.name));
  }
  // A printed conversion omits the null, but a running program needs it in order to warn.
  if (wiring_ == Wiring::as_collector) into.set(field.name, Expression{"null"});
}

void SettingsReader::read_blocks(const YamlNode& list, const Field& field, Draft& into) const {
  for (const YamlNode& item : reader_.items(&list, field.name))
    read(item, field.type->element->schema(), into.add(field.name));
}

}  // namespace alloy::convert::otelcol
