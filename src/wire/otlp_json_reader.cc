// Reads the JSON form of OTLP, of a request or of a line in a file.
#include <charconv>
#include <cmath>
#include <optional>
#include <variant>

#include <fmt/format.h>
#include <simdjson.h>

#include "signals/otlp/messages.h"
#include "text/base64.h"
#include "text/plain_number.h"
#include "text/whole_characters.h"
#include "wire/otlp_json.h"

namespace alloy::wire {
namespace {

using simdjson::ondemand::object;
using simdjson::ondemand::value;
using namespace otlp;

// Thrown and caught in this file only: simdjson's own way to report errors is an exception, too.
struct JsonError {
  std::string message;
};

[[noreturn]] void refuse_field(std::string_view field, std::string_view expected) {
  throw JsonError{fmt::format("{}: expected {}", field, expected)};
}

// "resource_spans" is "resourceSpans": readers of protobuf's JSON take both.
std::string_view camel_case(std::string_view name, std::string& into) {
  if (name.find('_') == std::string_view::npos) return name;
  into.clear();
  bool starts_word = false;
  for (const char c : name) {
    if (c == '_') {
      starts_word = true;
      continue;
    }
    into += starts_word && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    starts_word = false;
  }
  return into;
}

bool is_null(value& from) { return from.type() == simdjson::ondemand::json_type::null; }

// A number may be written as a text.
std::string_view number_text(value from) {
  if (from.type() == simdjson::ondemand::json_type::string) return from.get_string().value();
  std::string_view text = from.raw_json_token();
  while (!text.empty() && static_cast<unsigned char>(text.back()) <= ' ') text.remove_suffix(1);
  return text;
}

// Floating-point types also accept NaN, Infinity and Inf.
template <class T>
std::optional<T> parse_json_number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_plain<T>(text);
}

template <class T>
T read_number(std::string_view field, value from) {
  const auto number = parse_json_number<T>(number_text(from));
  if (!number) refuse_field(field, "a number");
  return *number;
}

// JavaScript writes integers as large as 1e21. They are read as doubles, so that they don't fail
// the whole request.
std::variant<int64_t, double> read_integer(std::string_view field, value from) {
  const std::string_view text = number_text(from);
  if (const auto whole = parse_json_number<int64_t>(text)) return *whole;
  const auto large = parse_json_number<double>(text);
  if (!large || !std::isfinite(*large) || std::abs(*large) < 0x1p63)
    refuse_field(field, "a number");
  return *large;
}

std::string_view read_text(std::string_view field, value from, Scratch& scratch) {
  if (from.type() != simdjson::ondemand::json_type::string) refuse_field(field, "a string");
  return scratch.keep(std::string_view(from.get_string().value()));
}

std::string_view read_id(std::string_view field, value from, Scratch& scratch) {
  const std::string_view text = read_text(field, from, scratch);
  if (text.size() % 2 != 0) refuse_field(field, "hexadecimal digits");
  char* bytes = scratch.allocate_text(text.size() / 2);
  for (size_t i = 0; i < text.size(); i += 2) {
    unsigned byte = 0;
    const auto [end, error] = std::from_chars(text.data() + i, text.data() + i + 2, byte, 16);
    if (error != std::errc() || end != text.data() + i + 2)
      refuse_field(field, "hexadecimal digits");
    bytes[i / 2] = static_cast<char>(byte);
  }
  return {bytes, text.size() / 2};
}

void read_attributes(std::string_view field, value from, Scratch& scratch, Attributes& into,
                     int depth);

AnyValue read_any_value(value from, Scratch& scratch, int depth) {
  if (depth > any_value_depth_max) refuse_field("value", "fewer levels of nesting");
  AnyValue read;
  if (is_null(from)) return read;
  std::string name;
  for (auto member : from.get_object()) {
    const std::string_view key = camel_case(member.unescaped_key(), name);
    value inner = member.value();
    if (is_null(inner)) continue;
    if (key == "stringValue") {
      read = AnyValue::text(read_text(key, inner, scratch));
    } else if (key == "boolValue") {
      read = AnyValue::boolean(inner.get_bool());
    } else if (key == "intValue") {
      const auto number = read_integer(key, inner);
      read = number.index() == 0 ? AnyValue::integer(std::get<int64_t>(number))
                                 : AnyValue::real(std::get<double>(number));
    } else if (key == "doubleValue") {
      read = AnyValue::real(read_number<double>(key, inner));
    } else if (key == "bytesValue") {
      const auto bytes = decode_base64(read_text(key, inner, scratch), Base64Alphabet::standard);
      if (!bytes) refuse_field(key, "base64");
      read = AnyValue::bytes(scratch.keep(std::string_view(*bytes)));
    } else if (key == "arrayValue") {
      read = AnyValue::array(scratch);
      for (auto part : inner.get_object()) {
        if (part.unescaped_key().value() != "values") continue;
        for (auto element : part.value().get_array()) {
          read.as_array().push_back(scratch, read_any_value(element.value(), scratch, depth + 1));
        }
      }
    } else if (key == "kvlistValue") {
      read = AnyValue::map(scratch);
      for (auto part : inner.get_object()) {
        if (part.unescaped_key().value() != "values") continue;
        read_attributes(key, part.value(), scratch, read.as_map(), depth + 1);
      }
    }
  }
  return read;
}

void read_attributes(std::string_view, value from, Scratch& scratch, Attributes& into, int depth) {
  for (auto element : from.get_array()) {
    KeyValue pair;
    for (auto member : element.get_object()) {
      const std::string_view key = member.unescaped_key();
      if (key == "key") pair.key = read_text(key, member.value(), scratch);
      if (key == "value") pair.value = read_any_value(member.value(), scratch, depth);
    }
    into.push_back(scratch, pair);
  }
}

template <class T>
void read_message(value from, Scratch& scratch, T& into);

// Reads a JSON member into the visited protobuf field if their names match.
struct ReadField {
  std::string_view key;
  value& from;
  Scratch& scratch;

  bool is(const char* name) const { return key == name; }

  void text(uint32_t, const char* name, std::string_view& into) {
    if (is(name)) into = read_text(name, from, scratch);
  }
  void id(uint32_t, const char* name, std::string_view& into) {
    if (is(name)) into = read_id(name, from, scratch);
  }
  void fixed64(uint32_t, const char* name, uint64_t& into) {
    if (is(name)) into = read_number<uint64_t>(name, from);
  }
  void fixed32(uint32_t, const char* name, uint32_t& into) {
    if (is(name)) into = read_number<uint32_t>(name, from);
  }
  void number(uint32_t, const char* name, uint32_t& into) {
    if (is(name)) into = enum_or_number(name);
  }
  void choice(uint32_t, const char* name, Temporality& into) {
    if (is(name)) into = static_cast<Temporality>(enum_or_number(name));
  }
  // Enums are numbers, but protobuf's own JSON writes their names.
  uint32_t enum_or_number(const char* name) {
    if (from.type() != simdjson::ondemand::json_type::string) {
      return read_number<uint32_t>(name, from);
    }
    constexpr std::pair<std::string_view, uint32_t> names[] = {
        {"SPAN_KIND_UNSPECIFIED", 0},
        {"SPAN_KIND_INTERNAL", 1},
        {"SPAN_KIND_SERVER", 2},
        {"SPAN_KIND_CLIENT", 3},
        {"SPAN_KIND_PRODUCER", 4},
        {"SPAN_KIND_CONSUMER", 5},
        {"STATUS_CODE_UNSET", 0},
        {"STATUS_CODE_OK", 1},
        {"STATUS_CODE_ERROR", 2},
        {"AGGREGATION_TEMPORALITY_UNSPECIFIED", 0},
        {"AGGREGATION_TEMPORALITY_DELTA", 1},
        {"AGGREGATION_TEMPORALITY_CUMULATIVE", 2}};
    const std::string_view text = from.get_string();
    for (const auto& [known, number] : names)
      if (known == text) return number;
    // SEVERITY_NUMBER_TRACE, _TRACE2, ... _FATAL4 are 1 to 24.
    constexpr std::string_view severity = "SEVERITY_NUMBER_";
    constexpr std::string_view levels[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};
    if (text.starts_with(severity)) {
      std::string_view level = text.substr(severity.size());
      const char last = level.empty() ? '\0' : level.back();
      const uint32_t step = last >= '2' && last <= '4' ? static_cast<uint32_t>(last - '1') : 0;
      if (step > 0) level.remove_suffix(1);
      for (uint32_t i = 0; i < std::size(levels); ++i)
        if (levels[i] == level) return i * 4 + step + 1;
      if (level == "UNSPECIFIED") return 0;
    }
    return read_number<uint32_t>(name, from);
  }
  void flag(uint32_t, const char* name, bool& into) {
    if (is(name)) into = from.get_bool();
  }
  void zigzag(uint32_t, const char* name, int32_t& into) {
    if (is(name)) into = read_number<int32_t>(name, from);
  }
  void real(uint32_t, const char* name, double& into) {
    if (is(name)) into = read_number<double>(name, from);
  }
  void optional_real(uint32_t, const char* name, std::optional<double>& into) {
    if (is(name)) into = read_number<double>(name, from);
  }
  void real_or_integer(uint32_t, const char* real_name, uint32_t, const char* integer_name,
                       NumberValue& into) {
    if (is(real_name)) into = NumberValue::of(read_number<double>(real_name, from));
    if (!is(integer_name)) return;
    into = std::visit([](auto number) { return NumberValue::of(number); },
                      read_integer(integer_name, from));
  }
  void value(uint32_t, const char* name, AnyValue& into) {
    if (is(name)) into = read_any_value(from, scratch, 0);
  }
  void attributes(uint32_t, const char* name, Attributes& into) {
    if (is(name)) read_attributes(name, from, scratch, into, 0);
  }
  template <class T>
  void message(uint32_t, const char* name, Lazy<T>& into) {
    if (is(name)) read_message(from, scratch, into.edit());
  }
  template <class T>
  void messages(uint32_t, const char* name, Messages<T>& into) {
    if (!is(name)) return;
    for (auto element : from.get_array()) {
      into.push_back(scratch, Lazy<T>::create(scratch));
      read_message(element.value(), scratch, into.back().edit());
    }
  }
  template <class T>
  void numbers(const char* name, List<T>& into) {
    if (!is(name)) return;
    for (auto element : from.get_array()) {
      into.push_back(scratch, read_number<T>(name, element.value()));
    }
  }
  void packed_fixed64(uint32_t, const char* name, List<uint64_t>& into) { numbers(name, into); }
  void packed_reals(uint32_t, const char* name, List<double>& into) { numbers(name, into); }
  void packed_varints(uint32_t, const char* name, List<uint64_t>& into) { numbers(name, into); }
};

template <class T>
void read_message(simdjson::ondemand::value from, Scratch& scratch, T& into) {
  std::string name;
  for (auto member : from.get_object()) {
    const std::string_view key = camel_case(member.unescaped_key(), name);
    simdjson::ondemand::value inner = member.value();
    if (!is_null(inner)) T::visit(into, ReadField{key, inner, scratch});
  }
}

template <class Item>
std::string convert(std::string_view json) {
  const simdjson::padded_string padded(json);
  simdjson::ondemand::parser parser;
  auto document = parser.iterate(padded);
  Scratch scratch;
  const auto telemetry = Lazy<Telemetry<Item>>::create(scratch);
  std::string name;
  for (auto member : document.get_object()) {
    const std::string_view key = camel_case(member.unescaped_key(), name);
    simdjson::ondemand::value inner = member.value();
    if (!is_null(inner)) Telemetry<Item>::visit(telemetry.edit(), ReadField{key, inner, scratch});
  }
  if (!document.current_location().error()) throw JsonError{"extra characters behind the object"};
  std::string encoded;
  telemetry.append_to(encoded);
  return encoded;
}

std::string convert(otlp::Signal signal, std::string_view json) {
  switch (signal) {
    case otlp::Signal::traces:
      return convert<Span>(json);
    case otlp::Signal::metrics:
      return convert<Metric>(json);
    case otlp::Signal::logs:
      return convert<LogRecord>(json);
  }
  throw JsonError{"unknown signal"};
}

// Tells whether a text can't be read, maybe because it was cut in the middle of a character.
bool is_about_text(simdjson::error_code code) {
  return code == simdjson::UTF8_ERROR || code == simdjson::STRING_ERROR;
}

}  // namespace

Result<std::string> otlp_from_json(otlp::Signal signal, std::string_view json) {
  // Clients written in C may include their string's terminating zero byte.
  while (!json.empty() && static_cast<unsigned char>(json.back()) <= ' ') json.remove_suffix(1);
  try {
    try {
      return convert(signal, json);
    } catch (const simdjson::simdjson_error& error) {
      if (!is_about_text(error.error())) throw;
    }
    return convert(signal, with_whole_characters(json));
  } catch (const JsonError& mistake) {
    return fail("invalid JSON: " + mistake.message, ErrorKind::invalid);
  } catch (const simdjson::simdjson_error& error) {
    return fail(std::string("invalid JSON: ") + error.what(), ErrorKind::invalid);
  }
}

}  // namespace alloy::wire
