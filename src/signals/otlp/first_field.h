// Finds where the fields of a protobuf message end, for readers that skip most of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "base/protobuf.h"

namespace alloy::otlp {

// The numbers of some fields of a span.
struct SpanField {
  static constexpr uint32_t trace_id = 1;
  static constexpr uint32_t trace_state = 3;
  static constexpr uint32_t parent_id = 4;
  static constexpr uint32_t name = 5;
  static constexpr uint32_t kind = 6;
  static constexpr uint32_t start_time = 7;
  static constexpr uint32_t end_time = 8;
  static constexpr uint32_t attribute = 9;
  static constexpr uint32_t event = 11;
  static constexpr uint32_t status = 15;
};

struct FoundField {
  uint32_t number = 0;
  const char* content = nullptr;  // Only set for strings and messages.
  const char* end = nullptr;      // Null if the field is malformed.

  std::string_view bytes() const { return {content, static_cast<size_t>(end - content)}; }
  // The field must have the wire type fixed64.
  uint64_t fixed64() const {
    uint64_t value = 0;
    std::memcpy(&value, end - sizeof value, sizeof value);
    return value;
  }
};

// Reads the first field on the slow path, which handles every encoding.
inline FoundField first_long_field(std::string_view fields) {
  ProtobufReader reader(fields);
  if (!reader.next()) return {};
  const char* const end = fields.data() + reader.whole_field().size();
  return {.number = reader.field(), .content = end - reader.bytes().size(), .end = end};
}

// Parses the field at `at`, which is before `end`. It is tuned for OTLP's many short fields.
[[gnu::always_inline]] inline FoundField first_field(const char* at, const char* end) {
  // Branches beat a lookup table here, because the CPU predicts them.
  const auto tag = static_cast<unsigned char>(*at);
  if (tag >= 8 && tag < 0x80 && end - at >= 2) [[likely]] {
    const auto second = static_cast<unsigned char>(at[1]);
    const auto found = [&](ptrdiff_t size) {
      return FoundField{.number = uint32_t{tag} >> 3, .content = at + 2, .end = at + size};
    };
    const auto type = static_cast<WireType>(tag & 7);
    if (type == WireType::bytes && second < 0x80 && second + 2 <= end - at)
      return found(second + 2);
    if (type == WireType::fixed64 && end - at >= 9) return found(9);
    if (type == WireType::varint && second < 0x80) return found(2);
    // A fast path for a length of two bytes, which is usual for spans and resources.
    if (type == WireType::bytes && second >= 0x80 && end - at >= 3) {
      const auto third = static_cast<unsigned char>(at[2]);
      const ptrdiff_t size = 3 + (second & 0x7f) + (third << 7);
      if (third < 0x80 && size <= end - at)
        return {.number = uint32_t{tag} >> 3, .content = at + 3, .end = at + size};
    }
  }
  return first_long_field({at, static_cast<size_t>(end - at)});
}

// Returns the code in an encoded Status, or `before` if it has none: a status may come in parts.
inline uint32_t status_code_in(std::string_view status, uint32_t before) {
  constexpr uint32_t code_field = 3;
  // Most statuses have only a code.
  if (status.size() == 2 && status[0] == code_field << 3 && static_cast<uint8_t>(status[1]) < 0x80)
    return static_cast<uint8_t>(status[1]);
  for (ProtobufReader fields(status); fields.next();) {
    if (fields.field() == code_field) before = static_cast<uint32_t>(fields.number());
  }
  return before;
}

// Returns the key of an encoded attribute, without looking at its value.
[[gnu::always_inline]] inline std::string_view key_of_attribute(std::string_view pair) {
  constexpr char key_tag = 1 << 3 | static_cast<char>(WireType::bytes);
  constexpr char value_tag = 2 << 3 | static_cast<char>(WireType::bytes);
  constexpr size_t size_max = 0x7f;  // The largest length that fits a one-byte varint.
  // Nearly always, the key comes first, and a short value is all that follows.
  const char* const at = pair.data();
  if (pair.size() >= 4 && pair.size() <= size_max && at[0] == key_tag) [[likely]] {
    const size_t value = size_t{2} + static_cast<unsigned char>(at[1]);
    if (value + 2 <= pair.size() && at[value] == value_tag &&
        value + 2 + static_cast<unsigned char>(at[value + 1]) == pair.size()) [[likely]] {
      return {at + 2, value - 2};
    }
  }
  std::string_view key;
  for (ProtobufReader fields(pair); fields.next();) {
    if (fields.field() == 1) key = fields.bytes();
  }
  return key;
}

}  // namespace alloy::otlp
