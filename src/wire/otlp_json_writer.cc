// Writes the JSON form of OTLP.
#include <cmath>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "signals/otlp/messages.h"
#include "text/base64.h"
#include "wire/otlp_json.h"

namespace alloy::wire {
namespace {

using namespace otlp;

void append_real(double value, std::string& out) {
  if (std::isnan(value)) {
    out += "\"NaN\"";
  } else if (std::isinf(value)) {
    out += value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  } else {
    out += format_double(value);
  }
}

void append_attributes(const Attributes& attributes, std::string& out);

void append_any_value(const AnyValue& value, std::string& out) {
  switch (value.kind()) {
    case AnyKind::none:
      out += "{}";
      return;
    case AnyKind::text:
      out += "{\"stringValue\":";
      append_json_string(out, value.as_text());
      break;
    case AnyKind::boolean:
      out += value.as_boolean() ? "{\"boolValue\":true" : "{\"boolValue\":false";
      break;
    case AnyKind::integer:
      out += fmt::format("{{\"intValue\":\"{}\"", value.as_integer());
      break;
    case AnyKind::real:
      out += "{\"doubleValue\":";
      append_real(value.as_real(), out);
      break;
    case AnyKind::array: {
      out += "{\"arrayValue\":{";
      if (value.as_array().empty()) {
        out += '}';
        break;
      }
      out += "\"values\":[";
      const char* separator = "";
      for (const AnyValue& element : value.as_array()) {
        out += std::exchange(separator, ",");
        append_any_value(element, out);
      }
      out += "]}";
      break;
    }
    case AnyKind::map:
      out += "{\"kvlistValue\":{";
      if (!value.as_map().empty()) {
        out += "\"values\":";
        append_attributes(value.as_map(), out);
      }
      out += '}';
      break;
    case AnyKind::bytes:
      out += "{\"bytesValue\":\"" + encode_base64(value.as_bytes(), Base64Alphabet::standard) + '"';
      break;
  }
  out += '}';
}

void append_attributes(const Attributes& attributes, std::string& out) {
  out += '[';
  const char* separator = "";
  for (const KeyValue& pair : attributes) {
    out += std::exchange(separator, ",");
    out += "{\"key\":";
    append_json_string(out, pair.key);
    out += ",\"value\":";
    append_any_value(pair.value, out);
    out += '}';
  }
  out += ']';
}

template <class T>
inline constexpr bool is_metric_data = false;
template <class Point>
inline constexpr bool is_metric_data<MetricData<Point>> = true;

// The field in which a request lists its resources, a resource its scopes, or a scope its items.
template <class T>
inline constexpr uint32_t listing_field = 0;
template <class Item>
inline constexpr uint32_t listing_field<Telemetry<Item>> = 1;
template <class Item>
inline constexpr uint32_t listing_field<ResourceItems<Item>> = 2;
template <class Item>
inline constexpr uint32_t listing_field<ScopeItems<Item>> = 2;

template <class T>
void append_message(std::string_view encoded, Scratch& scratch, std::string& out);

// Writes a field unless it has its default.
struct WriteField {
  std::string_view encoded;  // The message, which the caller of append_otlp_json() owns.
  Scratch& scratch;
  std::string& out;

  void name(const char* text) const {
    if (out.back() != '{') out += ',';
    out += '"';
    out += text;
    out += "\":";
  }
  void text(uint32_t, const char* field, std::string_view value) const {
    if (value.empty()) return;
    name(field);
    append_json_string(out, value);
  }
  void id(uint32_t, const char* field, std::string_view value) const {
    if (value.find_first_not_of('\0') == std::string_view::npos) return;
    name(field);
    out += '"';
    for (const char c : value) out += fmt::format("{:02x}", static_cast<unsigned char>(c));
    out += '"';
  }
  void fixed64(uint32_t, const char* field, uint64_t value) const {
    if (value == 0) return;
    name(field);
    out += fmt::format("\"{}\"", value);
  }
  void fixed32(uint32_t number, const char* field, uint32_t value) const {
    this->number(number, field, value);
  }
  void number(uint32_t, const char* field, uint32_t value) const {
    if (value == 0) return;
    name(field);
    out += std::to_string(value);
  }
  void choice(uint32_t field_number, const char* field, Temporality value) const {
    number(field_number, field, static_cast<uint32_t>(value));
  }
  void flag(uint32_t, const char* field, bool value) const {
    if (!value) return;
    name(field);
    out += "true";
  }
  void zigzag(uint32_t, const char* field, int32_t value) const {
    if (value == 0) return;
    name(field);
    out += std::to_string(value);
  }
  void real(uint32_t, const char* field, double value) const {
    if (value == 0) return;
    name(field);
    append_real(value, out);
  }
  void optional_real(uint32_t, const char* field, std::optional<double> value) const {
    if (!value) return;
    name(field);
    append_real(*value, out);
  }
  void real_or_integer(uint32_t, const char* real_field, uint32_t, const char* integer_field,
                       const NumberValue& value) const {
    if (value.kind == NumberValue::Kind::real) {
      name(real_field);
      append_real(value.real, out);
    } else if (value.kind == NumberValue::Kind::integer) {
      name(integer_field);
      out += fmt::format("\"{}\"", value.integer);
    }
  }
  void value(uint32_t, const char* field, const AnyValue& value) const {
    if (value.is(AnyKind::none)) return;
    name(field);
    append_any_value(value, out);
  }
  void attributes(uint32_t, const char* field, const Attributes& attributes) const {
    if (attributes.empty()) return;
    name(field);
    append_attributes(attributes, out);
  }
  template <class T>
  void message(uint32_t, const char* field, const Lazy<T>& value) const {
    // Grafana Alloy shows a resource, scope or status even if it is empty.
    if (is_metric_data<T> && !value.exists()) return;
    name(field);
    append_message<T>(value.encoded(), scratch, out);
  }
  // Only one element is decoded at a time, since two bytes may become hundreds.
  template <class T>
  void messages(uint32_t number, const char* field, const Messages<T>&) const {
    Scratch of_element(1024);
    bool is_first = true;
    for (ProtobufReader fields(encoded); fields.next();) {
      if (fields.field() != number) continue;
      if (is_first) name(field);
      out += std::exchange(is_first, false) ? '[' : ',';
      append_message<T>(fields.bytes(), of_element, out);
      of_element.reset();
    }
    if (!is_first) out += ']';
  }
  template <class T, class Append>
  void numbers(const char* field, const List<T>& values, Append append) const {
    if (values.empty()) return;
    name(field);
    out += '[';
    const char* separator = "";
    for (const T value : values) {
      out += std::exchange(separator, ",");
      append(value);
    }
    out += ']';
  }
  void packed_fixed64(uint32_t, const char* field, const List<uint64_t>& values) const {
    numbers(field, values, [this](uint64_t value) { out += fmt::format("\"{}\"", value); });
  }
  void packed_reals(uint32_t, const char* field, const List<double>& values) const {
    numbers(field, values, [this](double value) { append_real(value, out); });
  }
  void packed_varints(uint32_t number, const char* field, const List<uint64_t>& values) const {
    packed_fixed64(number, field, values);
  }
};

template <class T>
void append_message(std::string_view encoded, Scratch& scratch, std::string& out) {
  // Empty resources, scopes and metrics are no items, so nothing limits the length of their lists.
  constexpr bool is_listing = listing_field<T> != 0;
  std::string without_list;
  for (ProtobufReader fields(encoded); is_listing && fields.next();)
    if (fields.field() != listing_field<T>) without_list += fields.whole_field();
  const Lazy<T> message(is_listing ? without_list : encoded, scratch);
  out += '{';
  T::visit(message.read(), WriteField{encoded, scratch, out});
  out += '}';
}

template <class Item>
void append(std::string_view encoded, std::string& out) {
  Scratch scratch;
  append_message<Telemetry<Item>>(encoded, scratch, out);
}

}  // namespace

void append_otlp_json(otlp::Signal signal, std::string_view encoded, std::string& out) {
  switch (signal) {
    case otlp::Signal::traces:
      return append<Span>(encoded, out);
    case otlp::Signal::metrics:
      return append<Metric>(encoded, out);
    case otlp::Signal::logs:
      return append<LogRecord>(encoded, out);
  }
}

}  // namespace alloy::wire
