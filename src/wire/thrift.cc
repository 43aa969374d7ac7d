#include "wire/thrift.h"

#include <array>
#include <bit>

#include "text/big_endian.h"

namespace alloy::otelcol {
namespace {

// Returns the type for a number in the protocol.
ThriftType binary_type(uint64_t number) {
  using enum ThriftType;
  constexpr std::array<ThriftType, 16> types = {stop,      unknown, boolean, byte,    real, unknown,
                                                i16,       unknown, i32,     unknown, i64,  text,
                                                structure, map,     set,     list};
  return number < types.size() ? types[number] : unknown;
}
ThriftType compact_type(uint64_t number) {
  using enum ThriftType;
  constexpr std::array<ThriftType, 13> types = {stop, boolean, boolean, byte, i16, i32,      i64,
                                                real, text,    list,    set,  map, structure};
  return number < types.size() ? types[number] : unknown;
}

constexpr uint64_t compact_true = 1;

}  // namespace

std::string_view ThriftReader::take(uint64_t size) {
  if (size > rest_.size()) {
    fail();
    return {};
  }
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

uint64_t ThriftReader::big_endian(size_t size) { return from_big_endian(take(size)); }

uint64_t ThriftReader::varint() {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const uint64_t byte = big_endian(1);
    if (is_broken_) return 0;
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
  fail();
  return 0;
}

int64_t ThriftReader::zigzag() {
  const uint64_t value = varint();
  return static_cast<int64_t>(value >> 1) ^ -static_cast<int64_t>(value & 1);
}

ThriftField ThriftReader::next_field(int16_t& last_id) {
  field_boolean_.reset();
  ThriftField field;
  const uint64_t head = big_endian(1);
  if (is_broken_ || head == 0) return {};
  if (protocol_ == Protocol::binary) {
    field.type = binary_type(head);
    field.id = static_cast<int16_t>(big_endian(2));
  } else {
    field.type = compact_type(head & 0x0f);
    const uint64_t step = head >> 4;
    field.id = step == 0 ? static_cast<int16_t>(zigzag())
                         : static_cast<int16_t>(last_id + static_cast<int16_t>(step));
    if (field.type == ThriftType::boolean) field_boolean_ = (head & 0x0f) == compact_true;
  }
  if (field.type == ThriftType::unknown || field.type == ThriftType::stop) fail();
  if (is_broken_) return {};
  last_id = field.id;
  return field;
}

ThriftReader::ListHead ThriftReader::list_head() {
  field_boolean_.reset();
  ListHead head;
  const uint64_t first = big_endian(1);
  uint64_t size = 0;
  if (protocol_ == Protocol::binary) {
    head.type = binary_type(first);
    size = big_endian(4);
  } else {
    head.type = compact_type(first & 0x0f);
    size = first >> 4 == 0x0f ? varint() : first >> 4;
  }
  // Each element takes at least a byte. Structs in the binary protocol must take more on average,
  // or a request of empty ones would grow a hundredfold in memory.
  constexpr uint64_t structure_bytes_min = 16;
  const bool is_large = protocol_ == Protocol::binary && head.type == ThriftType::structure;
  if (is_broken_ || size * (is_large ? structure_bytes_min : 1) > rest_.size() ||
      (head.type == ThriftType::structure && !budget_.add_items(size)) ||
      (size > 0 && (head.type == ThriftType::unknown || head.type == ThriftType::stop))) {
    fail();
    return {};
  }
  head.size = static_cast<uint32_t>(size);
  return head;
}

int64_t ThriftReader::number(ThriftType type) {
  if (type == ThriftType::byte) return static_cast<int8_t>(big_endian(1));
  if (protocol_ == Protocol::compact) return zigzag();
  if (type == ThriftType::i16) return static_cast<int16_t>(big_endian(2));
  if (type == ThriftType::i32) return static_cast<int32_t>(big_endian(4));
  return static_cast<int64_t>(big_endian(8));
}

double ThriftReader::real() {
  uint64_t bits = big_endian(8);
  // The compact protocol stores doubles in little-endian order.
  if (protocol_ == Protocol::compact) bits = std::byteswap(bits);
  return std::bit_cast<double>(bits);
}

bool ThriftReader::boolean() {
  if (field_boolean_) {
    const bool value = *field_boolean_;
    field_boolean_.reset();
    return value;
  }
  return big_endian(1) == 1;
}

std::string_view ThriftReader::text() {
  return take(protocol_ == Protocol::binary ? big_endian(4) : varint());
}

void ThriftReader::skip_map() {
  uint64_t size = 0;
  ThriftType key = ThriftType::stop;
  ThriftType value = ThriftType::stop;
  if (protocol_ == Protocol::binary) {
    key = binary_type(big_endian(1));
    value = binary_type(big_endian(1));
    size = big_endian(4);
  } else if (size = varint(); size > 0) {
    const uint64_t types = big_endian(1);
    key = compact_type(types >> 4);
    value = compact_type(types & 0x0f);
  }
  for (uint64_t i = 0; i < size && !is_broken_; ++i) {
    skip(key);
    skip(value);
  }
}

void ThriftReader::skip(ThriftType type) {
  switch (type) {
    case ThriftType::boolean:
      boolean();
      return;
    case ThriftType::byte:
    case ThriftType::i16:
    case ThriftType::i32:
    case ThriftType::i64:
      number(type);
      return;
    case ThriftType::real:
      real();
      return;
    case ThriftType::text:
      text();
      return;
    case ThriftType::structure:
      return read_struct([](const ThriftField&) { return false; });
    case ThriftType::list:
    case ThriftType::set:
      return read_list(ThriftType::stop, [] {});
    case ThriftType::map:
      if (++depth_ > depth_max) return fail();
      skip_map();
      --depth_;
      return;
    case ThriftType::stop:
    case ThriftType::unknown:
      fail();
  }
}

std::string_view ThriftReader::read_call() {
  if (protocol_ == Protocol::compact) {
    // 0x82, then version 1 and the kind of message.
    if (big_endian(1) != 0x82 || (big_endian(1) & 0x1f) != 1) fail();
    varint();  // Skips the sequence number.
    return text();
  }
  const auto first = static_cast<uint32_t>(big_endian(4));
  std::string_view name;
  if ((first & 0x80000000U) != 0) {  // The strict form begins with its version.
    if ((first & 0xffff0000U) != 0x80010000U) fail();
    name = text();
  } else {
    name = take(first);
    take(1);  // Skips the message type.
  }
  take(4);  // Skips the sequence number.
  return name;
}

}  // namespace alloy::otelcol
