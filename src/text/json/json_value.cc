// Comparing, searching and writing JSON values.
#include "text/json/json_value.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy {

double JsonValue::rounded() const { return parse_double(as_text()).value_or(0); }

const JsonValue* JsonValue::find(std::string_view name) const {
  if (!is_object()) return nullptr;
  const auto members = as_object();
  const auto found = std::ranges::find(members, name, &JsonMember::name);
  return found == members.end() ? nullptr : &found->value;
}

bool operator==(const JsonValue& left, const JsonValue& right) {
  if (left.kind() != right.kind()) return false;
  switch (left.kind()) {
    case JsonKind::null:
      return true;
    case JsonKind::boolean:
      return left.as_boolean() == right.as_boolean();
    case JsonKind::number:
      if (left.is_long_integer() && right.is_long_integer())
        return left.as_text() == right.as_text();
      return left.as_number() == right.as_number();
    case JsonKind::text:
      return left.as_text() == right.as_text();
    case JsonKind::array:
      return std::ranges::equal(left.as_array(), right.as_array());
    case JsonKind::object:
      break;
  }
  if (left.as_object().size() != right.as_object().size()) return false;
  // A search of all names for each one would take minutes for a large object.
  constexpr size_t searched_max = 64;
  std::map<std::string_view, const JsonValue*> index;
  if (right.as_object().size() > searched_max)
    for (const JsonMember& member : right.as_object()) index.emplace(member.name, &member.value);
  return std::ranges::all_of(left.as_object(), [&](const JsonMember& member) {
    const JsonValue* other = index.empty() ? right.find(member.name) : index[member.name];
    return other != nullptr && member.value == *other;
  });
}

void append_json_text(std::string_view text, std::string& out, bool escapes_html,
                      JsonDialect dialect) {
  constexpr std::string_view digits = "0123456789abcdef";
  out += '"';
  while (!text.empty()) {
    const auto c = static_cast<unsigned char>(text.front());
    if (c >= 0x80) {
      const std::string_view before = text;
      const char32_t code = next_code_point(text);
      const std::string_view bytes = before.substr(0, before.size() - text.size());
      if (code == 0xfffd && bytes.size() == 1)
        out += "\\ufffd";
      else if (code == 0x2028)
        out += "\\u2028";
      else if (code == 0x2029)
        out += "\\u2029";
      else
        out += bytes;
      continue;
    }
    text.remove_prefix(1);
    switch (c) {
      case '"':
        out += "\\\"";
        continue;
      case '\\':
        out += "\\\\";
        continue;
      case '\b':
        if (dialect == JsonDialect::json_iterator) break;
        out += "\\b";
        continue;
      case '\f':
        if (dialect == JsonDialect::json_iterator) break;
        out += "\\f";
        continue;
      case '\n':
        out += "\\n";
        continue;
      case '\r':
        out += "\\r";
        continue;
      case '\t':
        out += "\\t";
        continue;
      default:
        break;
    }
    if (c >= 0x20 && !(escapes_html && (c == '<' || c == '>' || c == '&'))) {
      out += static_cast<char>(c);
    } else {
      out += "\\u00";
      out += digits[c >> 4];
      out += digits[c & 15];
    }
  }
  out += '"';
}

namespace {

void append_number(double value, std::string& out, JsonDialect dialect) {
  const size_t start = out.size();
  append_json_number(value, out);
  // Exponents of json-iterator have two digits.
  const bool has_one_digit = out.size() - start > 2 && out[out.size() - 3] == 'e';
  if (dialect == JsonDialect::json_iterator && has_one_digit) out.insert(out.size() - 1, 1, '0');
}

void append_indented(const JsonValue& value, std::string& out, const JsonWriteOptions& options,
                     int depth) {
  const auto new_line = [&](int level) {
    // Indenting a deeply nested value could make it a thousand times larger.
    constexpr size_t indented_bytes_max = 16 << 20;
    if (options.indent.empty() || (level > 8 && out.size() > indented_bytes_max)) return;
    out += '\n';
    for (int i = 0; i < level; ++i) out += options.indent;
  };
  switch (value.kind()) {
    case JsonKind::null:
      out += "null";
      return;
    case JsonKind::boolean:
      out += value.as_boolean() ? "true" : "false";
      return;
    case JsonKind::number:
      if (value.is_long_integer())
        out += value.as_text();
      else
        append_number(value.as_number(), out, options.dialect);
      return;
    case JsonKind::text:
      append_json_text(value.as_text(), out, options.escapes_html, options.dialect);
      return;
    case JsonKind::array: {
      out += '[';
      for (size_t i = 0; i < value.as_array().size(); ++i) {
        if (i > 0) out += ',';
        new_line(depth + 1);
        append_indented(value.as_array()[i], out, options, depth + 1);
      }
      if (!value.as_array().empty()) new_line(depth);
      out += ']';
      return;
    }
    case JsonKind::object:
      break;
  }
  std::vector<JsonMember> members(value.as_object().begin(), value.as_object().end());
  std::ranges::sort(members, {}, &JsonMember::name);
  out += '{';
  for (size_t i = 0; i < members.size(); ++i) {
    if (i > 0) out += ',';
    new_line(depth + 1);
    append_json_text(members[i].name, out, options.escapes_html, options.dialect);
    out += options.indent.empty() ? ":" : ": ";
    append_indented(members[i].value, out, options, depth + 1);
  }
  if (!members.empty()) new_line(depth);
  out += '}';
}

}  // namespace

void append_json(const JsonValue& value, std::string& out, const JsonWriteOptions& options) {
  append_indented(value, out, options, 0);
}

std::string to_json(const JsonValue& value, const JsonWriteOptions& options) {
  std::string out;
  append_json(value, out, options);
  return out;
}

}  // namespace alloy
