// Protobuf's wire format (https://protobuf.dev/programming-guides/encoding/): reading a message in
// place, and writing one field by field.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

namespace alloy {

enum class WireType : uint8_t { varint = 0, fixed64 = 1, bytes = 2, fixed32 = 5 };

// Steps through the fields; after the last one, or where the message is broken, next() is false.
class ProtobufReader {
 public:
  explicit ProtobufReader(std::string_view message)
      : at_(message.data()), end_(message.data() + message.size()) {}

  // Moves to the next field.
  bool next() {
    if (at_end()) return false;
    start_ = at_;
    const uint64_t tag = varint();
    field_ = static_cast<uint32_t>(tag >> 3);
    type_ = static_cast<WireType>(tag & 7);
    switch (type_) {
      case WireType::varint:
        number_ = varint();
        break;
      case WireType::fixed64:
        number_ = fixed(8);
        break;
      case WireType::bytes:
        bytes_ = take(varint());
        break;
      case WireType::fixed32:
        number_ = fixed(4);
        break;
      default:
        is_broken_ = true;
    }
    if (field_ == 0 || tag >> 32 != 0) is_broken_ = true;
    return !is_broken_;
  }

  uint32_t field() const { return field_; }
  WireType type() const { return type_; }
  // The content of the current field; empty or zero if the field has another type.
  std::string_view bytes() const { return is_bytes() ? bytes_ : std::string_view(); }
  uint64_t number() const { return is_bytes() ? 0 : number_; }
  double floating() const { return std::bit_cast<double>(number()); }
  int64_t zigzag() const { return decode_zigzag(number()); }
  bool is_bytes() const { return type_ == WireType::bytes; }
  // The present field as it stands in the message, with its tag.
  std::string_view whole_field() const { return {start_, static_cast<size_t>(at_ - start_)}; }
  bool is_broken() const { return is_broken_; }
  // Marks the current field as invalid.
  void fail() { is_broken_ = true; }

  static int64_t decode_zigzag(uint64_t value) {
    return static_cast<int64_t>(value >> 1) ^ -static_cast<int64_t>(value & 1);
  }

  // The following functions read data that has no tag: packed values and lengths.
  bool at_end() const { return is_broken_ || at_ == end_; }
  uint64_t varint() {
    // Nearly all tags and most lengths take one byte.
    if (at_ != end_ && static_cast<unsigned char>(*at_) < 0x80) {
      return static_cast<unsigned char>(*at_++);
    }
    return long_varint();
  }
  uint64_t fixed(size_t size) {
    const std::string_view text = take(size);
    uint64_t value = 0;
    // The wire format is little-endian, like our processors. A broken message gives a null pointer.
    if (text.size() == size) std::memcpy(&value, text.data(), size);
    return value;
  }
  std::string_view take(uint64_t size) {
    if (size > static_cast<uint64_t>(end_ - at_)) {
      is_broken_ = true;
      return {};
    }
    const std::string_view text(at_, size);
    at_ += size;
    return text;
  }

 private:
  uint64_t long_varint() {
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && at_ != end_; shift += 7) {
      const auto byte = static_cast<unsigned char>(*at_++);
      value |= uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return value;
    }
    is_broken_ = true;
    return 0;
  }

  const char* at_;
  const char* end_;
  const char* start_ = nullptr;
  uint32_t field_ = 0;
  WireType type_ = WireType::varint;
  uint64_t number_ = 0;
  std::string_view bytes_;
  bool is_broken_ = false;
};

// The following functions are for hot paths. They also write zero values; leaving those out is the
// caller's choice.
namespace protobuf {

inline size_t varint_size(uint64_t value) {
  return (static_cast<size_t>(std::bit_width(value | 1)) + 6) / 7;
}

// Writes a varint of at most ten bytes, and returns the position after it.
inline char* write_varint(char* out, uint64_t value) {
  while (value >= 0x80) {
    *out++ = static_cast<char>(value | 0x80);
    value >>= 7;
  }
  *out++ = static_cast<char>(value);
  return out;
}

inline char* write_double(char* out, double value) {
  std::memcpy(out, &value, sizeof value);
  return out + sizeof value;
}

inline uint64_t zigzag(int64_t value) {
  return (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
}

inline void append_varint(std::string& out, uint64_t value) {
  char bytes[10];
  out.append(bytes, write_varint(bytes, value));
}
inline void append_tag(std::string& out, uint32_t field, WireType type) {
  const uint32_t tag = field << 3 | static_cast<uint32_t>(type);
  if (tag < 0x80) {
    out.push_back(static_cast<char>(tag));
  } else {
    append_varint(out, tag);
  }
}
inline void append_varint_field(std::string& out, uint32_t field, uint64_t value) {
  append_tag(out, field, WireType::varint);
  append_varint(out, value);
}
inline void append_fixed64_field(std::string& out, uint32_t field, uint64_t value) {
  append_tag(out, field, WireType::fixed64);
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}
inline void append_fixed32_field(std::string& out, uint32_t field, uint32_t value) {
  append_tag(out, field, WireType::fixed32);
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}
inline void append_double(std::string& out, double value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}
inline void append_double_field(std::string& out, uint32_t field, double value) {
  append_tag(out, field, WireType::fixed64);
  append_double(out, value);
}
inline void append_bytes_field(std::string& out, uint32_t field, std::string_view bytes) {
  append_tag(out, field, WireType::bytes);
  append_varint(out, bytes.size());
  out.append(bytes);
}

}  // namespace protobuf

// A simple writer for messages outside of hot paths, where clarity matters more than speed.
class ProtobufWriter {
 public:
  void number(uint32_t field, uint64_t value) {
    if (value == 0) return;  // Protobuf omits the default value 0.
    protobuf::append_varint_field(out_, field, value);
  }
  void real(uint32_t field, double value) { protobuf::append_double_field(out_, field, value); }
  void fixed64(uint32_t field, uint64_t value) {
    protobuf::append_fixed64_field(out_, field, value);
  }
  void text(uint32_t field, std::string_view bytes) {
    protobuf::append_bytes_field(out_, field, bytes);
  }
  void message(uint32_t field, const ProtobufWriter& message) { text(field, message.out_); }
  void packed(uint32_t field, std::span<const uint64_t> values) {
    ProtobufWriter list;
    for (uint64_t value : values) protobuf::append_varint(list.out_, value);
    message(field, list);
  }
  // Writes the message with a length prefix, as in a stream.
  void delimited(const ProtobufWriter& message) {
    protobuf::append_varint(out_, message.out_.size());
    out_ += message.out_;
  }

  const std::string& bytes() const { return out_; }

 private:
  std::string out_;
};

}  // namespace alloy
