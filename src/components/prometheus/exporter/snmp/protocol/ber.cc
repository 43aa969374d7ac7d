#include "components/prometheus/exporter/snmp/protocol/ber.h"

#include "text/big_endian.h"

namespace alloy::net::ber {
namespace {

constexpr size_t numbers_max = 128;  // The limit for object ids (RFC 2578, section 3.5).

std::unexpected<Error> broken() { return fail("the message is no valid BER", ErrorKind::invalid); }

}  // namespace

std::string write(uint8_t tag, std::string_view content) {
  std::string out(1, static_cast<char>(tag));
  if (content.size() < 0x80) {
    out += static_cast<char>(content.size());
  } else {
    std::string length;
    for (size_t size = content.size(); size > 0; size >>= 8)
      length.insert(length.begin(), static_cast<char>(size & 0xff));
    out += static_cast<char>(0x80 | length.size());
    out += length;
  }
  out += content;
  return out;
}

std::string write_integer(int64_t value) {
  std::string content;
  // BER requires as few bytes as keep the sign.
  do {
    content.insert(content.begin(), static_cast<char>(value & 0xff));
    value >>= 8;
  } while (!(value == 0 && (content[0] & 0x80) == 0) && !(value == -1 && (content[0] & 0x80) != 0));
  return write(integer, content);
}

std::string write_object_id(const ObjectId& id) {
  std::string content;
  const auto append = [&](uint64_t number) {
    std::string digits(1, static_cast<char>(number & 0x7f));
    while ((number >>= 7) > 0)
      digits.insert(digits.begin(), static_cast<char>((number & 0x7f) | 0x80));
    content += digits;
  };
  // The first two numbers of an object id are encoded as one.
  const uint64_t first = id.empty() ? 0 : id[0];
  append(first * 40 + (id.size() < 2 ? 0 : id[1]));
  for (size_t i = 2; i < id.size(); ++i) append(id[i]);
  return write(object_id, content);
}

Result<Element> Reader::next() {
  if (rest_.size() < 2) return broken();
  const auto byte = [&](size_t i) { return static_cast<uint8_t>(rest_[i]); };
  Element element{.tag = byte(0), .content = {}};
  size_t size = byte(1);
  size_t head = 2;
  if (size > 0x80) {
    const size_t count = size & 0x7f;
    if (count > 4 || rest_.size() < 2 + count) return broken();
    size = 0;
    for (size_t i = 0; i < count; ++i) size = size << 8 | byte(2 + i);
    head += count;
  } else if (size == 0x80) {
    return broken();  // Indefinite lengths aren't supported.
  }
  if (rest_.size() - head < size) return broken();
  element.content = rest_.substr(head, size);
  rest_.remove_prefix(head + size);
  return element;
}

Result<std::string_view> Reader::next(uint8_t tag) {
  TRY(const Element element, next());
  if (element.tag != tag) return broken();
  return element.content;
}

Result<int64_t> Reader::next_integer() {
  TRY(const std::string_view content, next(integer));
  return read_integer(content);
}

Result<int64_t> read_integer(std::string_view content) {
  if (content.empty() || content.size() > 8) return broken();
  int64_t value = static_cast<signed char>(content[0]);
  for (const char c : content.substr(1)) value = value * 256 + static_cast<unsigned char>(c);
  return value;
}

Result<uint64_t> read_unsigned(std::string_view content) {
  // A ninth byte is allowed for the leading zero that keeps the number from looking negative.
  if (content.empty() || content.size() > 9) return broken();
  return from_big_endian(content);
}

Result<ObjectId> read_object_id(std::string_view content) {
  ObjectId id;
  uint64_t number = 0;
  bool is_open = false;
  for (const char c : content) {
    number = number << 7 | (static_cast<unsigned char>(c) & 0x7f);
    is_open = (c & 0x80) != 0;
    if (number > 0xffffffffULL + 80 || id.size() > numbers_max) return broken();
    if (is_open) continue;
    if (id.empty()) {
      const uint64_t first = std::min<uint64_t>(number / 40, 2);
      id = {static_cast<uint32_t>(first), static_cast<uint32_t>(number - first * 40)};
    } else {
      id.push_back(static_cast<uint32_t>(number));
    }
    number = 0;
  }
  if (is_open) return broken();
  return id;
}

}  // namespace alloy::net::ber
