// Values and attributes of telemetry, in scratch memory: trivially copyable, texts are borrowed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/memory/scratch.h"
#include "signals/otlp/list.h"

namespace alloy::otlp {

enum class AnyKind : uint8_t { none, text, boolean, integer, real, array, map, bytes };

struct KeyValue;
class AnyValue;
class Attributes;
class ByteWriter;
using AnyArray = List<AnyValue>;

class AnyValue {
 public:
  constexpr AnyValue() = default;
  // Text and bytes must live as long as the telemetry: in its bytes, or kept in its scratch memory.
  static AnyValue text(std::string_view text) { return {AnyKind::text, text}; }
  static AnyValue bytes(std::string_view bytes) { return {AnyKind::bytes, bytes}; }
  static AnyValue boolean(bool value) {
    AnyValue made(AnyKind::boolean);
    made.integer_ = value;
    return made;
  }
  static AnyValue integer(int64_t value) {
    AnyValue made(AnyKind::integer);
    made.integer_ = value;
    return made;
  }
  static AnyValue real(double value) {
    AnyValue made(AnyKind::real);
    made.real_ = value;
    return made;
  }
  // These return an empty array or map for the caller to fill.
  static AnyValue array(Scratch& scratch);
  static AnyValue map(Scratch& scratch);
  // The value refers to the given array or map, without copying it.
  static AnyValue of(AnyArray& array) {
    AnyValue made(AnyKind::array);
    made.array_ = &array;
    return made;
  }
  static AnyValue of(Attributes& map) {
    AnyValue made(AnyKind::map);
    made.map_ = &map;
    return made;
  }

  AnyKind kind() const { return kind_; }
  bool is(AnyKind kind) const { return kind_ == kind; }
  // Each accessor may only be called on a value of the matching kind.
  std::string_view as_text() const { return {text_, size_}; }
  std::string_view as_bytes() const { return {text_, size_}; }
  bool as_boolean() const { return integer_ != 0; }
  int64_t as_integer() const { return integer_; }
  double as_real() const { return real_; }
  AnyArray& as_array() const { return *array_; }
  Attributes& as_map() const { return *map_; }

  // Formats like AsString() of pdata: texts as they are, bytes as base64, arrays and maps as JSON.
  std::string to_text() const;
  void append_text(std::string& out) const;
  // Returns a copy in which arrays and maps are copied element by element.
  AnyValue deep_copy(Scratch& scratch) const;
  friend bool operator==(const AnyValue& left, const AnyValue& right);

 private:
  explicit AnyValue(AnyKind kind) : kind_(kind) {}
  AnyValue(AnyKind kind, std::string_view text)
      : kind_(kind), size_(static_cast<uint32_t>(text.size())), text_(text.data()) {}

  AnyKind kind_ = AnyKind::none;
  uint32_t size_ = 0;
  union {
    int64_t integer_ = 0;
    double real_;
    const char* text_;
    AnyArray* array_;
    Attributes* map_;
  };
};

struct KeyValue {
  std::string_view key;
  AnyValue value;
};

// Keys should be unique. Duplicates are kept, and a lookup finds the first.
class Attributes : public List<KeyValue> {
 public:
  const AnyValue* find(std::string_view key) const {
    for (const KeyValue& each : *this) {
      // Keys of the same size often begin alike, so a look at the end saves most comparisons.
      if (each.key.size() != key.size()) continue;
      if (key.empty() || (each.key.back() == key.back() && each.key == key)) return &each.value;
    }
    return nullptr;
  }
  AnyValue* find(std::string_view key) {
    return const_cast<AnyValue*>(static_cast<const Attributes*>(this)->find(key));
  }
  // Replaces the value of the key or appends it. Both are borrowed.
  void set(Scratch& scratch, std::string_view key, const AnyValue& value) {
    if (AnyValue* known = find(key)) {
      *known = value;
    } else {
      push_back(scratch, {key, value});
    }
  }
  bool remove(std::string_view key) {
    return erase_if([key](const KeyValue& each) { return each.key == key; }) > 0;
  }
};

// Returns about how many bytes a copy takes, with all its texts.
size_t bytes_of(const AnyValue& value);
size_t bytes_of(const Attributes& attributes);

// Values in the wire format that are nested deeper than this are refused.
inline constexpr int any_value_depth_max = 200;
AnyValue decode_any_value(std::string_view encoded, Scratch& scratch, int depth = 0);
KeyValue decode_key_value(std::string_view encoded, Scratch& scratch, int depth = 0);
void encode_any_value(const AnyValue& value, ByteWriter& out);
void encode_key_value(const KeyValue& pair, std::string& out);
// Appends the message as a field of another one.
void encode_key_value_field(uint32_t field, const KeyValue& pair, ByteWriter& out);

}  // namespace alloy::otlp
