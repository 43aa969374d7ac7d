#include "base/formats/message_pack.h"

#include <algorithm>
#include <bit>
#include <string>

namespace alloy {
namespace {

// The content of a value's first byte: its type, and either its number or size, or how many bytes
// contain that.
struct Form {
  PackedType type = PackedType::none;
  uint8_t width = 0;
  uint8_t embedded = 0;
  bool is_signed = false;

  // Tells whether the size counts payload bytes that follow the header.
  bool has_content() const { return type == PackedType::text || type == PackedType::extension; }
};

Form form_of(uint8_t first) {
  using enum PackedType;
  const auto low = [first](int mask) { return static_cast<uint8_t>(first & mask); };
  if (first < 0x80 || first >= 0xe0) return {integer, 0, first, first >= 0xe0};
  if (first < 0x90) return {map, 0, low(0x0f)};
  if (first < 0xa0) return {array, 0, low(0x0f)};
  if (first < 0xc0) return {text, 0, low(0x1f)};
  if (first == 0xc0) return {nil};
  if (first == 0xc2 || first == 0xc3) return {boolean, 0, low(1)};
  const auto width_from = [first](int base) { return static_cast<uint8_t>(1 << (first - base)); };
  if (first >= 0xc4 && first <= 0xc6) return {text, width_from(0xc4)};
  if (first >= 0xc7 && first <= 0xc9) return {extension, width_from(0xc7)};
  if (first == 0xca || first == 0xcb) return {real, static_cast<uint8_t>(first == 0xca ? 4 : 8)};
  if (first >= 0xcc && first <= 0xcf) return {integer, width_from(0xcc)};
  if (first >= 0xd0 && first <= 0xd3) return {integer, width_from(0xd0), 0, true};
  if (first >= 0xd4 && first <= 0xd8) return {extension, 0, width_from(0xd4)};
  if (first >= 0xd9 && first <= 0xdb) return {text, width_from(0xd9)};
  if (first == 0xdc || first == 0xdd) return {array, static_cast<uint8_t>(first == 0xdc ? 2 : 4)};
  if (first == 0xde || first == 0xdf) return {map, static_cast<uint8_t>(first == 0xde ? 2 : 4)};
  return {};
}

uint64_t read_big_endian(std::string_view bytes) {
  uint64_t value = 0;
  for (const char c : bytes) value = value << 8 | static_cast<uint8_t>(c);
  return value;
}

// Extends the sign of a number with fewer than eight bytes.
int64_t extend_sign(uint64_t value, size_t width) {
  const auto shift = 64 - width * 8;
  return static_cast<int64_t>(value << shift) >> shift;
}

}  // namespace

struct MessagePackReader::Head : Form {
  uint64_t value = 0;  // The value of a number, or the size of a text or container.
};

std::string_view MessagePackReader::take(uint64_t size) {
  if (size > rest_.size()) {
    fail();
    return {};
  }
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

MessagePackReader::Head MessagePackReader::head() {
  const std::string_view first = take(1);
  if (is_broken_) return {};
  Head head{form_of(static_cast<uint8_t>(first[0]))};
  head.value = head.width > 0 ? read_big_endian(take(head.width)) : head.embedded;
  if (head.type == PackedType::integer && head.is_signed)
    head.value = static_cast<uint64_t>(extend_sign(head.value, head.width > 0 ? head.width : 1));
  if (head.type == PackedType::none) fail();
  return is_broken_ ? Head() : head;
}

PackedType MessagePackReader::peek() const {
  return rest_.empty() ? PackedType::none : form_of(static_cast<uint8_t>(rest_[0])).type;
}

bool MessagePackReader::boolean() {
  const Head read = head();
  if (read.type != PackedType::boolean) fail();
  return read.value != 0;
}

int64_t MessagePackReader::integer() {
  if (peek() == PackedType::real) {
    const double value = real();
    return value > -0x1p63 && value < 0x1p63 ? static_cast<int64_t>(value) : 0;
  }
  return static_cast<int64_t>(written_integer().bits);
}

MessagePackReader::WrittenInteger MessagePackReader::written_integer() {
  const Head read = head();
  if (read.type != PackedType::integer && read.type != PackedType::nil) fail();
  if (is_broken_) return {};
  return {.bits = read.value, .is_signed = read.is_signed, .bytes = read.width};
}

double MessagePackReader::real() {
  if (peek() == PackedType::integer || peek() == PackedType::nil)
    return static_cast<double>(integer());
  const Head read = head();
  if (read.type != PackedType::real) fail();
  return read.width == 4
             ? static_cast<double>(std::bit_cast<float>(static_cast<uint32_t>(read.value)))
             : std::bit_cast<double>(read.value);
}

std::string_view MessagePackReader::text() {
  const Head read = head();
  if (read.type == PackedType::nil) return {};
  if (read.type != PackedType::text) fail();
  return take(read.value);
}

uint32_t MessagePackReader::count(uint64_t size, uint64_t bytes_each) {
  if (size * bytes_each > rest_.size()) fail();
  return is_broken_ ? 0 : static_cast<uint32_t>(size);
}

uint32_t MessagePackReader::array(uint64_t bytes_each) {
  const Head read = head();
  if (read.type == PackedType::nil) return 0;
  if (read.type != PackedType::array) fail();
  return count(read.value, bytes_each);
}

uint32_t MessagePackReader::map() {
  const Head read = head();
  if (read.type == PackedType::nil) return 0;
  if (read.type != PackedType::map) fail();
  return count(read.value, 2);
}

MessagePackReader::Extension MessagePackReader::extension() {
  const Head read = head();
  if (read.type != PackedType::extension) fail();
  const std::string_view type = take(1);
  const std::string_view bytes = take(read.value);
  if (is_broken_) return {};
  return {.type = static_cast<int8_t>(type[0]), .bytes = bytes};
}

void MessagePackReader::skip() {
  MessagePackScanner scanner;
  if (scanner.scan(rest_) != MessagePackScanner::State::complete) return fail();
  take(scanner.size());
}

MessagePackScanner::State MessagePackScanner::scan(std::string_view buffer) {
  while (values_left_ > 0) {
    if (position_ >= buffer.size()) return State::needs_more;
    const Form form = form_of(static_cast<uint8_t>(buffer[position_]));
    if (form.type == PackedType::none) return State::malformed;
    const size_t behind = position_ + 1 + form.width;
    if (behind > buffer.size()) return State::needs_more;
    const uint64_t size = form.width > 0 && form.type != PackedType::integer
                              ? read_big_endian(buffer.substr(position_ + 1, form.width))
                              : form.embedded;
    position_ = behind;
    --values_left_;
    if (form.type == PackedType::array) values_left_ += size;
    if (form.type == PackedType::map) values_left_ += 2 * size;
    if (form.has_content()) position_ += size;
    if (form.type == PackedType::extension) ++position_;  // Skips the type byte.
  }
  return position_ <= buffer.size() ? State::complete : State::needs_more;
}

void append_packed_text(std::string& out, std::string_view text) {
  text = text.substr(0, UINT16_MAX);
  if (text.size() < 32) {
    out += static_cast<char>(0xa0 | text.size());
  } else {
    out += '\xda';
    out += static_cast<char>(text.size() >> 8);
    out += static_cast<char>(text.size());
  }
  out += text;
}

}  // namespace alloy
