// Writes the JSON form of OTLP.
#include <cmath>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/used_fields.h"
#include "text/base64.h"
#include "wire/otlp_json.h"

namespace alloy::wire {
namespace {

using namespace otlp;

// The size is a multiple of three, so that base64 has no padding between two pieces.
constexpr size_t json_piece_bytes = 48 << 10;

// Appends to a text. If there is a function that takes pieces, it gets each full one.
struct JsonOutput {
  std::string& text;
  const TakePiece* take;

  // A piece is passed on before more is added, so the text always has the last character.
  char back() const { return text.back(); }
  void operator+=(char character) { text += character; }
  void operator+=(std::string_view more) {
    pass_on_if_full();
    text += more;
  }
  void pass_on_if_full() {
    if (take == nullptr || text.size() < json_piece_bytes) return;
    (*take)(text);
    text.clear();
  }

  void add_quoted(std::string_view value) {
    pass_on_if_full();
    if (value.size() <= json_piece_bytes) return append_json_string(text, value);
    text += '"';
    for (std::string quoted; !value.empty(); quoted.clear()) {
      // A character has at most three continuation bytes, and isn't cut.
      size_t size = std::min(value.size(), json_piece_bytes);
      while (size < std::min(value.size(), json_piece_bytes + 3) && (value[size] & 0xc0) == 0x80)
        ++size;
      append_json_string(quoted, value.substr(0, size));
      *this += std::string_view(quoted).substr(1, quoted.size() - 2);
      value.remove_prefix(size);
    }
    text += '"';
  }
  void add_base64(std::string_view bytes) {
    for (size_t at = 0; at < bytes.size(); at += json_piece_bytes)
      *this += encode_base64(bytes.substr(at, json_piece_bytes), Base64Alphabet::standard);
  }
};

void append_real(double value, JsonOutput& out) {
  if (std::isnan(value)) {
    out += "\"NaN\"";
  } else if (std::isinf(value)) {
    out += value > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  } else {
    out += format_double(value);
  }
}

void append_attributes(const Attributes& attributes, JsonOutput& out);

void append_any_value(const AnyValue& value, JsonOutput& out) {
  switch (value.kind()) {
    case AnyKind::none:
      out += "{}";
      return;
    case AnyKind::text:
      out += "{\"stringValue\":";
      out.add_quoted(value.as_text());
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
      out += "{\"bytesValue\":\"";
      out.add_base64(value.as_bytes());
      out += '"';
      break;
  }
  out += '}';
}

void append_pair(const KeyValue& pair, JsonOutput& out) {
  out += "{\"key\":";
  out.add_quoted(pair.key);
  out += ",\"value\":";
  append_any_value(pair.value, out);
  out += '}';
}

void append_attributes(const Attributes& attributes, JsonOutput& out) {
  out += '[';
  const char* separator = "";
  for (const KeyValue& pair : attributes) {
    out += std::exchange(separator, ",");
    append_pair(pair, out);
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
void append_message(std::string_view encoded, Scratch& scratch, JsonOutput& out);

// Writes a field unless it has its default.
struct WriteField {
  std::string_view encoded;  // The message, which the caller of append_otlp_json() owns.
  Scratch& scratch;
  JsonOutput& out;
  uint32_t undecoded_field;  // The list that was left out when the message was decoded, or 0.

  void name(const char* text) const {
    if (out.back() != '{') out += ',';
    out += '"';
    out += text;
    out += "\":";
  }
  void text(uint32_t, const char* field, std::string_view value) const {
    if (value.empty()) return;
    name(field);
    out.add_quoted(value);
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
  void attributes(uint32_t number, const char* field, const Attributes& attributes) const {
    if (number == undecoded_field) {
      return elements(number, field, [this](std::string_view pair, Scratch& memory) {
        append_pair(decode_key_value(pair, memory), out);
      });
    }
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
  template <class T>
  void messages(uint32_t number, const char* field, const Messages<T>&) const {
    elements(number, field, [this](std::string_view element, Scratch& memory) {
      append_message<T>(element, memory, out);
    });
  }
  // Only one element is decoded at a time, since two bytes may become hundreds.
  template <class Append>
  void elements(uint32_t number, const char* field, Append append) const {
    Scratch of_element(1024);
    bool is_first = true;
    for (ProtobufReader fields(encoded); fields.next();) {
      if (fields.field() != number) continue;
      if (is_first) name(field);
      out += std::exchange(is_first, false) ? "[" : ",";
      append(fields.bytes(), of_element);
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

// Finds the number of the field in which a message has its attributes.
struct AttributesSearch : FieldNumberSearch {
  void attributes(uint32_t field, auto&&...) { found = field; }
  void choice(auto&&...) {}
  void flag(auto&&...) {}
  void zigzag(auto&&...) {}
  void real(auto&&...) {}
  void optional_real(auto&&...) {}
  void real_or_integer(auto&&...) {}
  void packed_fixed64(auto&&...) {}
  void packed_reals(auto&&...) {}
  void packed_varints(auto&&...) {}
};

// Returns the field whose list may be too long to be decoded at once, or 0. Nothing limits the
// number of short attributes, nor that of empty resources, scopes and metrics, which are no items.
template <class T>
uint32_t long_list_of(std::string_view encoded) {
  constexpr size_t decoded_attributes_max = 10'000;
  if (listing_field<T> != 0 || encoded.size() < decoded_attributes_max) return listing_field<T>;
  const T empty{};
  AttributesSearch search{};
  T::visit(empty, search);
  size_t count = 0;
  for (ProtobufReader fields(encoded); fields.next();)
    if (fields.field() == search.found) ++count;
  return count > decoded_attributes_max ? search.found : 0;
}

template <class T>
void append_message(std::string_view encoded, Scratch& scratch, JsonOutput& out) {
  const uint32_t long_list = long_list_of<T>(encoded);
  std::string without_list;
  for (ProtobufReader fields(encoded); long_list != 0 && fields.next();)
    if (fields.field() != long_list) without_list += fields.whole_field();
  const Lazy<T> message(long_list != 0 ? without_list : encoded, scratch);
  out += '{';
  T::visit(message.read(), WriteField{encoded, scratch, out, long_list});
  out += '}';
}

template <class Item>
void append(std::string_view encoded, JsonOutput& out) {
  Scratch scratch;
  append_message<Telemetry<Item>>(encoded, scratch, out);
}

void append(otlp::Signal signal, std::string_view encoded, JsonOutput out) {
  switch (signal) {
    case otlp::Signal::traces:
      return append<Span>(encoded, out);
    case otlp::Signal::metrics:
      return append<Metric>(encoded, out);
    case otlp::Signal::logs:
      return append<LogRecord>(encoded, out);
  }
}

}  // namespace

void append_otlp_json(otlp::Signal signal, std::string_view encoded, std::string& out) {
  append(signal, encoded, {out, nullptr});
}

void write_otlp_json(otlp::Signal signal, std::string_view encoded, const TakePiece& take) {
  std::string piece;
  append(signal, encoded, {piece, &take});
  take(piece);
}

}  // namespace alloy::wire
