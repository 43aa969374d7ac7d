#include "components/otelcol/receiver/solace/amqp_value.h"

#include "text/big_endian.h"

namespace alloy::otelcol::receiver_solace {
namespace {

constexpr int nesting_max = 16;

// Reads bytes in order. After a read beyond the end, it is broken and returns only zeros.
class Bytes {
 public:
  explicit Bytes(std::string_view& rest) : rest_(rest) {}

  uint64_t number(size_t size) { return from_big_endian(take(size)); }
  std::string_view take(uint64_t size) {
    if (size > rest_.size()) {
      is_broken_ = true;
      rest_ = {};
      return {};
    }
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  bool is_broken() const { return is_broken_; }
  void refuse() { is_broken_ = true; }

  AmqpValue value(int depth);
  AmqpValue value_of(uint8_t type, int depth);

 private:
  void read_elements(std::string_view content, size_t width, uint8_t type, int depth,
                     AmqpValue& into);

  std::string_view& rest_;
  bool is_broken_ = false;
};

AmqpValue Bytes::value(int depth) {
  const auto type = static_cast<uint8_t>(number(1));
  if (type != 0) return value_of(type, depth);
  if (depth >= nesting_max) {
    refuse();
    return {};
  }
  const AmqpValue descriptor = value(depth + 1);
  AmqpValue described = value(depth + 1);
  described.code = descriptor.number;
  return described;
}

// The high half of a type says how wide its values are.
AmqpValue Bytes::value_of(uint8_t type, int depth) {
  using Kind = AmqpValue::Kind;
  AmqpValue made;
  switch (type) {
    case 0x40:
      return made;
    case 0x41:
    case 0x42:
      made.kind = Kind::boolean;
      made.number = type == 0x41 ? 1 : 0;
      return made;
    case 0x56:
      made.kind = Kind::boolean;
      made.number = number(1);
      return made;
    case 0x43:
    case 0x44:
      made.kind = Kind::number;
      return made;
    case 0x45:
      made.kind = Kind::list;
      return made;
    default:
      break;
  }
  constexpr size_t widths[] = {0, 1, 2, 4, 8, 16};
  const unsigned half = type >> 4;
  if (half >= 0x4 && half <= 0x9) {
    // Numbers of 16 bytes are decimals and identifiers.
    made.kind = half == 0x9 ? Kind::other : Kind::number;
    made.number = number(widths[half - 0x4]);
    return made;
  }
  const size_t width = (half & 1) == 0 ? 1 : 4;
  if (half == 0xa || half == 0xb) {
    made.kind = Kind::text;
    made.text = take(number(width));
    return made;
  }
  if (half < 0xc || depth >= nesting_max) {
    refuse();
    return made;
  }
  // Maps are lists of names and values in turn.
  made.kind = Kind::list;
  read_elements(take(number(width)), width, type, depth, made);
  return made;
}

void Bytes::read_elements(std::string_view content, size_t width, uint8_t type, int depth,
                          AmqpValue& into) {
  Bytes elements(content);
  const uint64_t count = elements.number(width);
  const bool is_array = type >= 0xe0;
  const auto element_type = is_array ? static_cast<uint8_t>(elements.number(1)) : uint8_t{0};
  // An array's elements may take zero bytes, while a list's take at least one.
  if (elements.is_broken() || count > content.size() + 1 || (is_array && element_type == 0)) {
    refuse();
    return;
  }
  for (uint64_t i = 0; i < count && !elements.is_broken(); ++i) {
    into.list.push_back(is_array ? elements.value_of(element_type, depth + 1)
                                 : elements.value(depth + 1));
  }
  if (elements.is_broken()) refuse();
}

}  // namespace

const AmqpValue& AmqpValue::operator[](size_t index) const {
  static const AmqpValue nothing;
  return index < list.size() ? list[index] : nothing;
}

Result<AmqpValue> read_amqp(std::string_view& bytes) {
  Bytes reader(bytes);
  AmqpValue value = reader.value(0);
  if (reader.is_broken()) return fail("the broker sent a broken AMQP value", ErrorKind::invalid);
  return value;
}

AmqpWriter& AmqpWriter::null() {
  ++count_;
  elements_ += '\x40';
  return *this;
}

AmqpWriter& AmqpWriter::boolean(bool value) {
  ++count_;
  elements_ += value ? '\x41' : '\x42';
  return *this;
}

AmqpWriter& AmqpWriter::number(uint32_t value) {
  ++count_;
  elements_ += '\x70';
  elements_ += to_big_endian(value, 4);
  return *this;
}

AmqpWriter& AmqpWriter::sized(uint8_t type, std::string_view value) {
  ++count_;
  elements_ += static_cast<char>(type);
  elements_ += to_big_endian(value.size(), 4);
  elements_ += value;
  return *this;
}

AmqpWriter& AmqpWriter::text(std::string_view value) { return sized(0xb1, value); }
AmqpWriter& AmqpWriter::symbol(std::string_view value) { return sized(0xb3, value); }
AmqpWriter& AmqpWriter::binary(std::string_view value) { return sized(0xb0, value); }

AmqpWriter& AmqpWriter::described(const AmqpWriter& value) {
  ++count_;
  elements_ += value.bytes();
  return *this;
}

std::string AmqpWriter::bytes() const {
  std::string out = {'\x00', '\x53', static_cast<char>(code_), '\xd0'};
  out += to_big_endian(elements_.size() + 4, 4);
  out += to_big_endian(count_, 4);
  return out + elements_;
}

}  // namespace alloy::otelcol::receiver_solace
