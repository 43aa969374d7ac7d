#include "components/otelcol/shared/operators/settings.h"

#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"
#include "schema/byte_size.h"
#include "text/go_strings.h"

namespace alloy::otelcol::operators {
namespace {

// Parses a size such as "1.5KiB". Binary units are powers of 1024, and decimal ones of 1000.
std::optional<int64_t> parse_operator_size(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || number < 0) return std::nullopt;
  const std::string unit = to_lower(trim(text.substr(static_cast<size_t>(end - text.data()))));
  if (unit.empty()) return static_cast<int64_t>(number);
  constexpr std::string_view letters = "kmgtp";
  const size_t power = letters.find(unit[0]);
  const std::string_view rest = std::string_view(unit).substr(1);
  if (power == std::string_view::npos || (rest != "b" && rest != "ib")) return std::nullopt;
  const double bytes =
      number * std::pow(rest == "b" ? 1000.0 : 1024.0, static_cast<double>(power + 1));
  if (bytes > 9e18) return std::nullopt;
  return static_cast<int64_t>(bytes);
}

}  // namespace

const Value* Settings::find(std::string_view name) {
  asked_.emplace(name);
  const Value* value = object_ ? object_->find(name) : nullptr;
  return value != nullptr && !value->is_null() ? value : nullptr;
}

std::string Settings::text(std::string_view name, std::string_view usual) {
  const Value* value = find(name);
  if (value == nullptr) return std::string(usual);
  if (value->is_string()) return value->as_string();
  refuse(fmt::format("'{}' expected type 'string', got {}", name, value->describe()));
  return {};
}

bool Settings::flag(std::string_view name, bool usual) {
  const Value* value = find(name);
  if (value == nullptr) return usual;
  if (value->is_boolean()) return value->as_boolean();
  refuse(fmt::format("'{}' expected type 'bool', got {}", name, value->describe()));
  return usual;
}

int64_t Settings::integer(std::string_view name, int64_t usual) {
  const Value* value = find(name);
  if (value == nullptr) return usual;
  if (value->is_number()) {
    const double number = value->as_number().as_floating();
    if (std::abs(number) < 9e15) return static_cast<int64_t>(number);
  }
  refuse(fmt::format("'{}' expected type 'int', got {}", name, value->describe()));
  return usual;
}

Duration Settings::duration(std::string_view name, Duration usual) {
  const Value* value = find(name);
  if (value == nullptr) return usual;
  if (value->is_string())
    if (const auto parsed = parse_duration(value->as_string())) return *parsed;
  if (value->is_number()) return Duration(value->as_number().as_integer());
  refuse(fmt::format("'{}' is no duration", name));
  return usual;
}

int64_t Settings::bytes(std::string_view name, int64_t usual) {
  const Value* value = find(name);
  if (value == nullptr) return usual;
  if (value->is_number()) return integer(name, usual);
  if (value->is_string()) {
    if (const auto parsed = parse_operator_size(value->as_string())) return *parsed;
    // Sizes of Grafana Alloy's own arguments, such as "512B", are fine, too.
    if (const auto parsed = parse_byte_size(value->as_string())) return parsed->bytes;
  }
  refuse(fmt::format("'{}' is no size", name));
  return usual;
}

std::vector<std::string> Settings::texts(std::string_view name) {
  std::vector<std::string> texts;
  const Value* value = find(name);
  if (value == nullptr) return texts;
  if (value->is_string()) {
    if (!value->as_string().empty())
      for (const std::string_view part : split(value->as_string(), ',')) texts.emplace_back(part);
    return texts;
  }
  if (value->is_array()) {
    for (size_t i = 0; i < value->as_array()->size(); ++i) {
      const Value element = value->as_array()->at(i);
      if (element.is_string()) texts.push_back(element.as_string());
    }
    if (texts.size() == value->as_array()->size()) return texts;
  }
  refuse(fmt::format("'{}' is no list of strings", name));
  return texts;
}

std::optional<Field> Settings::field(std::string_view name, FieldRoots roots) {
  const std::string spelled = text(name);
  if (spelled.empty()) return std::nullopt;
  auto parsed = Field::parse(spelled, roots);
  if (parsed) return *std::move(parsed);
  refuse(fmt::format("'{}': {}", name, parsed.error().message()));
  return std::nullopt;
}

Field Settings::field(std::string_view name, const Field& usual, FieldRoots roots) {
  return field(name, roots).value_or(usual);
}

Field Settings::wanted_field(std::string_view name, FieldRoots roots) {
  if (auto given = field(name, roots)) return *std::move(given);
  refuse(fmt::format("missing required field '{}'", name));
  return Field::body();
}

ObjectPointer Settings::object(std::string_view name) {
  const Value* value = find(name);
  if (value == nullptr) return nullptr;
  if (value->is_object()) return value->as_object();
  refuse(fmt::format("'{}' expected a map, got {}", name, value->describe()));
  return nullptr;
}

const Value* Settings::value(std::string_view name) { return find(name); }

Result<> Settings::check() const {
  if (!error_.empty()) return fail(std::string(error_), ErrorKind::invalid);
  return {};
}

std::string Settings::unknown_names() const {
  std::string names;
  if (object_ == nullptr) return names;
  for (const Object::Member& member : object_->members())
    if (!asked_.contains(member.key)) names += (names.empty() ? "" : ", ") + member.key;
  return names;
}

}  // namespace alloy::otelcol::operators
