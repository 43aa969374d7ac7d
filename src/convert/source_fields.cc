#include "convert/source_fields.h"

#include <algorithm>
#include <charconv>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "schema/describe.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "text/evaluation_budget.h"
#include "values/stdlib/yaml_scalar.h"

namespace alloy::convert {
namespace {

// The renames for any program's tls_config. max_version has no counterpart, which
// check_http_client() reports.
constexpr Rename tls_names[] = {
    {"ca", "ca_pem"}, {"cert", "cert_pem"}, {"key", "key_pem"}, {"max_version", ""}};

std::string_view renamed(std::span<const Rename> renames, std::string_view name) {
  auto found = std::ranges::find(renames, name, &Rename::source);
  return found == renames.end() ? name : found->ours;
}

struct Unit {
  std::string_view name;
  Duration length;
};
// The units are listed in the order in which a duration must have them.
constexpr Unit prometheus_units[] = {{"y", 365 * 24h}, {"w", 7 * 24h}, {"d", 24h}, {"h", 1h},
                                     {"m", 1min},      {"s", 1s},      {"ms", 1ms}};

std::string_view go_type(const MemberType& type) {
  switch (type.kind) {
    case MemberKind::boolean:
      return "bool";
    case MemberKind::integer:
      return type.is_signed ? "int" : "uint";
    case MemberKind::floating:
      return "float64";
    case MemberKind::list:
      return "[]string";
    case MemberKind::map:
      return "map[string]string";
    default:
      return "string";
  }
}

}  // namespace

Result<Duration> parse_any_duration(std::string_view text) {
  const auto invalid = [&] {
    return fail(fmt::format("not a valid duration string: {}", quote(text)), ErrorKind::invalid);
  };
  if (text.empty()) return fail("empty duration string", ErrorKind::invalid);
  Duration total{};
  auto unit = std::begin(prometheus_units);
  for (std::string_view rest = text; !rest.empty();) {
    int64_t count = 0;
    const auto [end, problem] = std::from_chars(rest.data(), rest.data() + rest.size(), count);
    const std::string_view tail = rest.substr(static_cast<size_t>(end - rest.data()));
    if (problem != std::errc() || count < 0) return invalid();
    if (tail.empty() && rest == "0") return total;
    const size_t letters = std::min(tail.find_first_of("0123456789"), tail.size());
    unit = std::find_if(unit, std::end(prometheus_units),
                        [&](const Unit& one) { return one.name == tail.substr(0, letters); });
    if (unit == std::end(prometheus_units)) {
      if (auto of_go = parse_duration(text)) return *of_go;
      return invalid();
    }
    if (count > Duration::max() / unit->length) return fail("duration out of range");
    total += count * unit->length;
    rest = tail.substr(letters);
    ++unit;
  }
  return total;
}

Value duration_value(Duration duration) { return Value::string(format_duration(duration)); }

void SourceReader::mistake(size_t line, std::string what) {
  // Parts that several components share are read several times.
  const auto same_line = std::ranges::equal_range(errors_, line, {}, &SourceError::first);
  // A whole file can be one line, and comparing all its mistakes would take quadratic time.
  constexpr size_t compared_max = 1000;
  if (same_line.size() > compared_max ||
      std::ranges::find(same_line, what, &SourceError::second) == same_line.end())
    errors_.emplace(same_line.end(), line, std::move(what));
}

void SourceReader::unknown_field(const YamlMember& member, std::string_view type) {
  mistake(member.line, stdlib::describe_unknown_key(member.key, type));
}

void SourceReader::refuse(std::string what, size_t line) {
  if (refusal_.second.empty()) refusal_ = {line, std::move(what)};
}

std::vector<SourceReader::SourceError> SourceReader::errors() const {
  std::vector<SourceError> all = errors_;
  if (!refusal_.second.empty()) all.push_back(refusal_);
  return all;
}

Result<> SourceReader::result() const {
  if (!errors_.empty()) {
    std::string all = "yaml: unmarshal errors:";
    for (const auto& [line, what] : errors_) all += fmt::format("\n  line {}: {}", line, what);
    return fail(std::move(all), ErrorKind::invalid);
  }
  if (!refusal_.second.empty()) return fail(refusal_.second, ErrorKind::invalid);
  return {};
}

void SourceReader::wrong_type(const YamlNode& node, std::string_view type) {
  mistake(node.line, fmt::format("cannot unmarshal {} into {}", stdlib::describe_yaml(node), type));
}

std::span<const YamlNode> SourceReader::items(const YamlNode* node, std::string_view type) {
  if (node == nullptr || node->is_null()) return {};
  // Once the evaluation budget is spent, the caller discards the result anyway.
  if (ThreadBudget::current() != nullptr && ThreadBudget::current()->is_spent()) return {};
  if (!node->is_list()) {
    wrong_type(*node, fmt::format("[]{}", type));
    return {};
  }
  return node->items;
}

void SourceReader::check_names(const YamlNode& map, std::string_view type,
                               std::span<const std::string_view> names) {
  if (!map.is_map()) {
    if (!map.is_null()) wrong_type(map, type);
    return;
  }
  for (const YamlMember& member : map.members) {
    if (std::ranges::find(names, member.key) == names.end()) unknown_field(member, type);
  }
}

Value SourceReader::text_map(const YamlNode& node) {
  if (node.is_null()) return {};
  if (!node.is_map()) {
    wrong_type(node, "map[string]string");
    return {};
  }
  std::vector<Object::Member> members;
  for (const YamlMember& member : node.members) {
    if (!member.value.is_scalar() && !member.value.is_null()) wrong_type(member.value, "string");
    members.push_back({member.key, Value::string(member.value.text)});
  }
  return Value::object(Object::sorted(std::move(members)));
}

Value SourceReader::list_value(const YamlNode& node, const MemberType& type) {
  std::vector<Value> elements;
  for (const YamlNode& item : node.items)
    elements.push_back(value(item, type.element == nullptr ? type : *type.element));
  return Value::array(std::move(elements));
}

Value SourceReader::object_value(const YamlNode& node, const MemberType& type) {
  std::vector<Object::Member> members;
  for (const YamlMember& member : node.members) {
    const MemberType* element = type.element == nullptr ? &type : type.element;
    if (type.kind == MemberKind::structure) {
      const FoundField found = find_field(type.schema(), nullptr, member.key);
      if (!found) {
        unknown_field(member, "config.plain");
        continue;
      }
      element = found.field->type;
    }
    members.push_back({member.key, value(member.value, *element)});
  }
  return Value::object(Object::sorted(std::move(members)));
}

// Converts a node to a value of the type that it has in YAML.
Value SourceReader::any_value(const YamlNode& node, const MemberType& any) {
  if (node.is_list()) return list_value(node, any);
  if (node.is_map()) return object_value(node, any);
  auto scalar = stdlib::resolve_yaml_scalar(node.tag, node.text);
  return scalar ? *scalar : Value::string(node.text);
}

Value SourceReader::value(const YamlNode& node, const MemberType& optional_type) {
  const MemberType& type = without_optional(optional_type);
  if (node.is_null()) return {};
  if (type.kind == MemberKind::any) return any_value(node, type);
  if (type.kind == MemberKind::custom && type.name == "list(target)")
    return value(node, member_type<std::vector<std::map<std::string, std::string>>>);
  if (type.kind == MemberKind::list && node.is_list()) return list_value(node, type);
  const bool has_members = type.kind == MemberKind::map || type.kind == MemberKind::structure;
  if (has_members && node.is_map()) return object_value(node, type);
  if (!node.is_scalar() || has_members || type.kind == MemberKind::list) {
    wrong_type(node, go_type(type));
    return {};
  }
  if (type.kind == MemberKind::duration) {
    auto duration = parse_any_duration(node.text);
    if (!duration) {
      refuse(duration.error().message(), node.line);
      return {};
    }
    return duration_value(*duration);
  }
  if (type.kind == MemberKind::byte_size && !node.text.empty() && isdigit(node.text.back()))
    return Value::string(node.text + "B");
  if (type.value_type != ValueType::boolean && type.value_type != ValueType::number)
    return Value::string(node.text);
  if (type.value_type == ValueType::boolean) {
    const auto boolean = node.boolean();
    if (!boolean) wrong_type(node, go_type(type));
    return boolean ? Value::boolean(*boolean) : Value();
  }
  auto scalar = stdlib::resolve_yaml_scalar(node.tag, node.text);
  if (!scalar || scalar->type() != type.value_type) {
    wrong_type(node, go_type(type));
    return {};
  }
  return *scalar;
}

void SourceReader::read(const YamlNode& map, const SourceMap& source, Draft& into) {
  if (map.is_null()) return;
  if (!map.is_map()) return wrong_type(map, source.type);
  for (const YamlMember& member : map.members) read_member(member, source, into);
}

void SourceReader::read_member(const YamlMember& member, const SourceMap& source, Draft& into) {
  std::string_view name = renamed(source.renames, member.key);
  if (name.empty()) return;
  FoundField found;
  if (source.schema != nullptr) {
    found = find_field(*source.schema, nullptr, name);
    const std::string_view in_tls = renamed(tls_names, name);
    if (in_tls.empty() && find_field(*source.schema, nullptr, "min_version")) return;
    if (!found) found = find_field(*source.schema, nullptr, in_tls);
  }
  if (!found) return unknown_field(member, source.type);
  const Field& field = *found.field;
  if (field.kind == FieldKind::attribute) {
    into.set(field.name, value(member.value, *field.type));
  } else {
    read_block(member.value, field, into);
  }
}

void SourceReader::read_block(const YamlNode& node, const Field& field, Draft& into) {
  if (field.kind == FieldKind::blocks) {
    for (const YamlNode& item : items(&node, field.name))
      read(item, {field.name, &field.type->element->schema()}, into.add(field.name));
    return;
  }
  const MemberType& type = without_optional(*field.type);
  if (type.kind != MemberKind::structure || node.is_null()) return;
  Draft& block = into.block(field.name);
  block.is_kept = field.type->kind == MemberKind::optional;
  read(node, {"config.plain", &type.schema()}, block);
}

}  // namespace alloy::convert
