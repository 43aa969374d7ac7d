#include "signals/otlp/any_value.h"

#include <charconv>
#include <cmath>
#include <cstring>
#include <map>

#include "base/protobuf.h"
#include "base/text.h"
#include "signals/otlp/any_value_json.h"
#include "signals/otlp/byte_writer.h"
#include "text/base64.h"
#include "text/number_text.h"

namespace alloy::otlp {
namespace {

// Nearly all attributes are short texts, encoded in one way: the key behind its size, and a value
// behind its size that consists of a text behind its size. All sizes take one byte.
constexpr char key_tag = 1 << 3 | static_cast<char>(WireType::bytes);
constexpr char value_tag = 2 << 3 | static_cast<char>(WireType::bytes);
constexpr char text_tag = 1 << 3 | static_cast<char>(WireType::bytes);
constexpr char integer_tag = 3 << 3 | static_cast<char>(WireType::varint);
constexpr char real_tag = 4 << 3 | static_cast<char>(WireType::fixed64);
constexpr size_t short_pair_overhead = 6;
constexpr size_t short_size_max = 0x7f;

bool read_short_pair(std::string_view encoded, KeyValue& pair) {
  if (encoded.size() < short_pair_overhead || encoded.size() > short_size_max) return false;
  const char* const key = encoded.data() + 2;
  const auto key_size = static_cast<unsigned char>(key[-1]);
  if (key[-2] != key_tag || key_size > encoded.size() - short_pair_overhead) return false;
  const size_t text_size = encoded.size() - short_pair_overhead - key_size;
  const char* const value = key + key_size;
  if (value[0] != value_tag || static_cast<size_t>(value[1]) != text_size + 2 ||
      value[2] != text_tag || static_cast<size_t>(value[3]) != text_size) {
    return false;
  }
  pair = {{key, key_size}, AnyValue::text({value + 4, text_size})};
  return true;
}

// As in Grafana Alloy, the order of the keys doesn't matter.
bool have_same_pairs(const Attributes& left, const Attributes& right) {
  if (left.size() != right.size()) return false;
  // A search of all keys for each one would take minutes for a large map.
  constexpr uint32_t searched_max = 64;
  std::map<std::string_view, const AnyValue*> index;
  if (right.size() > searched_max)
    for (const KeyValue& pair : right) index.emplace(pair.key, &pair.value);
  return std::ranges::all_of(left, [&](const KeyValue& pair) {
    const AnyValue* other = index.empty() ? right.find(pair.key) : index[pair.key];
    // The operands aren't swapped, so the left one bounds the work even if keys repeat.
    return other != nullptr && pair.value == *other;
  });
}

// Returns the size of an encoded text or number. Other values count as too large.
size_t short_value_size(const AnyValue& value) {
  if (value.is(AnyKind::text)) return 2 + value.as_text().size();
  if (value.is(AnyKind::real)) return 1 + sizeof(double);
  if (value.is(AnyKind::integer))
    return 1 + protobuf::varint_size(static_cast<uint64_t>(value.as_integer()));
  return short_size_max;
}

char* write_short_value(char* at, const AnyValue& value) {
  if (value.is(AnyKind::text)) {
    *at++ = text_tag;
    *at++ = static_cast<char>(value.as_text().size());
    return ByteWriter::write(at, value.as_text());
  }
  if (value.is(AnyKind::integer)) {
    *at++ = integer_tag;
    return protobuf::write_varint(at, static_cast<uint64_t>(value.as_integer()));
  }
  const double real = value.as_real();
  *at++ = real_tag;
  std::memcpy(at, &real, sizeof real);
  return at + sizeof real;
}

bool write_short_pair(uint32_t field, const KeyValue& pair, ByteWriter& out) {
  const size_t value_size = short_value_size(pair.value);
  const size_t size = 2 + pair.key.size() + 2 + value_size;
  if (size > short_size_max) return false;
  char* at = ByteWriter::write_tag(out.room(8 + size), field, WireType::bytes);
  *at++ = static_cast<char>(size);
  *at++ = key_tag;
  *at++ = static_cast<char>(pair.key.size());
  at = ByteWriter::write(at, pair.key);
  *at++ = value_tag;
  *at++ = static_cast<char>(value_size);
  out.advance_to(write_short_value(at, pair.value));
  return true;
}

// Estimates the encoded size of a value, to reserve space for its length prefix.
size_t size_expected(const AnyValue& value) {
  const bool is_text = value.is(AnyKind::text) || value.is(AnyKind::bytes);
  return is_text ? value.as_text().size() + 1 + protobuf::varint_size(value.as_text().size()) : 0;
}

void write_pair(const KeyValue& pair, ByteWriter& out) {
  out.bytes_field(1, pair.key);
  out.message_field(2, size_expected(pair.value), [&] { encode_any_value(pair.value, out); });
}

}  // namespace

void append_plain_json_text(std::string_view text, std::string& out) {
  append_json_string(out, text);
}

void append_plain_json_real(double real, std::string& out) {
  if (std::isfinite(real)) {
    append_json_number(real, out);
  } else {
    out += std::isnan(real) ? "NaN" : real > 0 ? "Infinity" : "-Infinity";
  }
}

void append_json_map(const Attributes& map, std::string& out, const JsonSpelling& spelling) {
  // Go writes the keys of maps in order.
  std::vector<const KeyValue*> sorted;
  sorted.reserve(map.size());
  for (const KeyValue& pair : map) sorted.push_back(&pair);
  std::ranges::sort(sorted, {}, &KeyValue::key);
  out += '{';
  for (const KeyValue* pair : sorted) {
    if (out.back() != '{') out += ',';
    spelling.append_text(pair->key, out);
    out += ':';
    append_json(pair->value, out, spelling);
  }
  out += '}';
}

void append_json(const AnyValue& value, std::string& out, const JsonSpelling& spelling) {
  switch (value.kind()) {
    case AnyKind::none:
      out += "null";
      break;
    case AnyKind::text:
      spelling.append_text(value.as_text(), out);
      break;
    case AnyKind::boolean:
      out += value.as_boolean() ? "true" : "false";
      break;
    case AnyKind::integer:
      out += std::to_string(value.as_integer());
      break;
    case AnyKind::real:
      spelling.append_real(value.as_real(), out);
      break;
    case AnyKind::bytes:
      out += '"';
      out += encode_base64(value.as_bytes(), Base64Alphabet::standard);
      out += '"';
      break;
    case AnyKind::array: {
      out += '[';
      bool is_first = true;
      for (const AnyValue& element : value.as_array()) {
        if (!is_first) out += ',';
        is_first = false;
        append_json(element, out, spelling);
      }
      out += ']';
      break;
    }
    case AnyKind::map:
      append_json_map(value.as_map(), out, spelling);
      break;
  }
}

AnyValue AnyValue::array(Scratch& scratch) {
  AnyValue made(AnyKind::array);
  made.array_ = scratch.make(AnyArray());
  return made;
}

AnyValue AnyValue::map(Scratch& scratch) {
  AnyValue made(AnyKind::map);
  made.map_ = scratch.make(Attributes());
  return made;
}

void AnyValue::append_text(std::string& out) const {
  switch (kind_) {
    case AnyKind::none:
      break;
    case AnyKind::text:
      out += as_text();
      break;
    case AnyKind::bytes:
      out += encode_base64(as_bytes(), Base64Alphabet::standard);
      break;
    default:
      append_json(*this, out);
  }
}

std::string AnyValue::to_text() const {
  std::string text;
  append_text(text);
  return text;
}

size_t bytes_of(const AnyValue& value) {
  size_t bytes = sizeof value;
  if (value.is(AnyKind::text) || value.is(AnyKind::bytes)) bytes += value.as_text().size();
  if (value.is(AnyKind::map)) bytes += bytes_of(value.as_map());
  if (value.is(AnyKind::array)) {
    for (const AnyValue& element : value.as_array()) bytes += bytes_of(element);
  }
  return bytes;
}

size_t bytes_of(const Attributes& attributes) {
  size_t bytes = 0;
  for (const KeyValue& pair : attributes) bytes += pair.key.size() + bytes_of(pair.value);
  return bytes;
}

AnyValue AnyValue::deep_copy(Scratch& scratch) const {
  if (kind_ == AnyKind::array) {
    AnyValue copy = array(scratch);
    copy.array_->reserve(scratch, array_->size());
    for (const AnyValue& element : *array_) {
      copy.array_->push_back(scratch, element.deep_copy(scratch));
    }
    return copy;
  }
  if (kind_ == AnyKind::map) {
    AnyValue copy = map(scratch);
    copy.map_->reserve(scratch, map_->size());
    for (const KeyValue& pair : *map_) {
      copy.map_->push_back(scratch, {pair.key, pair.value.deep_copy(scratch)});
    }
    return copy;
  }
  return *this;
}

bool operator==(const AnyValue& left, const AnyValue& right) {
  if (left.kind_ != right.kind_) return false;
  switch (left.kind_) {
    case AnyKind::none:
      return true;
    case AnyKind::text:
    case AnyKind::bytes:
      return left.as_text() == right.as_text();
    case AnyKind::boolean:
    case AnyKind::integer:
      return left.integer_ == right.integer_;
    case AnyKind::real:
      return left.real_ == right.real_;
    case AnyKind::array:
      return std::ranges::equal(*left.array_, *right.array_);
    case AnyKind::map:
      return have_same_pairs(*left.map_, *right.map_);
  }
  return false;
}

AnyValue decode_any_value(std::string_view encoded, Scratch& scratch, int depth) {
  AnyValue value;
  if (depth > any_value_depth_max) return value;
  ProtobufReader reader(encoded);
  while (reader.next()) {
    switch (reader.field()) {
      case 1:
        value = AnyValue::text(reader.bytes());
        break;
      case 2:
        value = AnyValue::boolean(reader.number() != 0);
        break;
      case 3:
        value = AnyValue::integer(static_cast<int64_t>(reader.number()));
        break;
      case 4:
        value = AnyValue::real(reader.floating());
        break;
      case 5: {
        value = AnyValue::array(scratch);
        ProtobufReader elements(reader.bytes());
        while (elements.next()) {
          if (elements.field() != 1) continue;
          value.as_array().push_back(scratch,
                                     decode_any_value(elements.bytes(), scratch, depth + 1));
        }
        break;
      }
      case 6: {
        value = AnyValue::map(scratch);
        ProtobufReader pairs(reader.bytes());
        while (pairs.next()) {
          if (pairs.field() != 1) continue;
          value.as_map().push_back(scratch, decode_key_value(pairs.bytes(), scratch, depth + 1));
        }
        break;
      }
      case 7:
        value = AnyValue::bytes(reader.bytes());
        break;
      default:
        break;
    }
  }
  return value;
}

KeyValue decode_key_value(std::string_view encoded, Scratch& scratch, int depth) {
  KeyValue pair;
  if (read_short_pair(encoded, pair)) return pair;
  ProtobufReader reader(encoded);
  while (reader.next()) {
    if (reader.field() == 1) pair.key = reader.bytes();
    if (reader.field() == 2) pair.value = decode_any_value(reader.bytes(), scratch, depth);
  }
  return pair;
}

void encode_any_value(const AnyValue& value, ByteWriter& out) {
  switch (value.kind()) {
    case AnyKind::none:
      break;
    case AnyKind::text:
      out.bytes_field(1, value.as_text());
      break;
    case AnyKind::boolean:
      out.varint_field(2, value.as_boolean());
      break;
    case AnyKind::integer:
      out.varint_field(3, static_cast<uint64_t>(value.as_integer()));
      break;
    case AnyKind::real:
      out.fixed_field(4, value.as_real());
      break;
    case AnyKind::array:
      out.message_field(5, 0, [&] {
        for (const AnyValue& element : value.as_array()) {
          out.message_field(1, size_expected(element), [&] { encode_any_value(element, out); });
        }
      });
      break;
    case AnyKind::map:
      out.message_field(6, 0, [&] {
        for (const KeyValue& pair : value.as_map()) encode_key_value_field(1, pair, out);
      });
      break;
    case AnyKind::bytes:
      out.bytes_field(7, value.as_bytes());
      break;
  }
}

void encode_key_value(const KeyValue& pair, std::string& out) {
  ByteWriter writer(out);
  write_pair(pair, writer);
}

void encode_key_value_field(uint32_t field, const KeyValue& pair, ByteWriter& out) {
  if (write_short_pair(field, pair, out)) return;
  out.message_field(field, pair.key.size() + size_expected(pair.value) + short_pair_overhead,
                    [&] { write_pair(pair, out); });
}

}  // namespace alloy::otlp
