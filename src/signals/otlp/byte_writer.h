// Appends fields of protobuf messages to a text. Telemetry consists of very many short ones, so
// they are written in place, with one look at the room for each.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "base/protobuf.h"

namespace alloy::otlp {

class ByteWriter {
 public:
  // `out` is only complete once the writer is destroyed.
  explicit ByteWriter(std::string& out, size_t bytes_max = SIZE_MAX)
      : out_(out), at_(out.data() + out.size()), end_(at_), bytes_max_(bytes_max) {}
  ~ByteWriter() { out_.resize(size()); }
  ByteWriter(const ByteWriter&) = delete;
  ByteWriter& operator=(const ByteWriter&) = delete;

  // Tells whether the size limit is exceeded. Lists then stop early, so the output is unusable.
  bool is_too_long() const { return size() > bytes_max_; }

  // Returns where so many bytes may be written; advance_to() says how many were.
  char* room(size_t bytes) {
    if (bytes > static_cast<size_t>(end_ - at_)) [[unlikely]]
      grow(bytes);
    return at_;
  }
  void advance_to(char* at) { at_ = at; }

  void append(std::string_view bytes) { at_ = write(room(bytes.size()), bytes); }
  void varint(uint64_t value) { at_ = protobuf::write_varint(room(varint_max), value); }
  void varint_field(uint32_t field, uint64_t value) {
    at_ = protobuf::write_varint(write_tag(room(tag_max + varint_max), field, WireType::varint),
                                 value);
  }
  template <class Number>
  void fixed_field(uint32_t field, Number value) {
    constexpr WireType type = sizeof value == 8 ? WireType::fixed64 : WireType::fixed32;
    char* const at = write_tag(room(tag_max + sizeof value), field, type);
    std::memcpy(at, &value, sizeof value);
    at_ = at + sizeof value;
  }
  void bytes_field(uint32_t field, std::string_view bytes) {
    char* const at = write_tag(room(tag_max + varint_max + bytes.size()), field, WireType::bytes);
    at_ = write(protobuf::write_varint(at, bytes.size()), bytes);
  }
  // Writes a nested message, whose content write() appends. Space for the length prefix is reserved
  // from `size_expected`, so the content rarely has to be moved.
  template <class Write>
  void message_field(uint32_t field, size_t size_expected, const Write& write) {
    const size_t length_size = protobuf::varint_size(size_expected);
    at_ = write_tag(room(tag_max + length_size), field, WireType::bytes) + length_size;
    const size_t begin = size();
    write();
    close_message(begin, length_size);
  }

  static char* write(char* at, std::string_view bytes) { return at + bytes.copy(at, bytes.size()); }
  static char* write_tag(char* at, uint32_t field, WireType type) {
    return protobuf::write_varint(at, field << 3 | static_cast<uint32_t>(type));
  }

 private:
  static constexpr size_t tag_max = 5;
  static constexpr size_t varint_max = 10;

  size_t size() const { return static_cast<size_t>(at_ - out_.data()); }

  // Resizes the string to its full capacity, without zeroing bytes that will be overwritten.
  void grow(size_t bytes) {
    const size_t written = size();
    // At least doubles the capacity.
    if (written + bytes > out_.capacity()) out_.reserve(written + bytes);
    const size_t capacity = out_.capacity();
    out_.resize_and_overwrite(capacity, [capacity](char*, size_t) { return capacity; });
    at_ = out_.data() + written;
    end_ = out_.data() + out_.size();
  }
  // Writes the length in front of a message that begins at `begin`.
  void close_message(size_t begin, size_t room_size) {
    const size_t message_size = size() - begin;
    const size_t length_size = protobuf::varint_size(message_size);
    if (length_size != room_size) [[unlikely]] {
      room(varint_max);
      char* const message = out_.data() + begin;
      std::memmove(message - room_size + length_size, message, message_size);
      at_ += static_cast<std::ptrdiff_t>(length_size) - static_cast<std::ptrdiff_t>(room_size);
    }
    protobuf::write_varint(out_.data() + begin - room_size, message_size);
  }

  std::string& out_;
  char* at_;   // Where the next byte goes.
  char* end_;  // The current end of the buffer.
  const size_t bytes_max_;
};

}  // namespace alloy::otlp
