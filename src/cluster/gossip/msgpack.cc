#include "cluster/gossip/msgpack.h"

#include <limits>

#include "text/big_endian.h"

namespace alloy::cluster {

void MsgpackWriter::map(size_t members) {
  if (members < 16) return byte(0x80 | static_cast<unsigned>(members));
  byte(members <= 0xFFFF ? 0xde : 0xdf);
  out_ += to_big_endian(members, members <= 0xFFFF ? 2 : 4);
}

void MsgpackWriter::array(size_t elements) {
  if (elements < 16) return byte(0x90 | static_cast<unsigned>(elements));
  byte(elements <= 0xFFFF ? 0xdc : 0xdd);
  out_ += to_big_endian(elements, elements <= 0xFFFF ? 2 : 4);
}

void MsgpackWriter::raw(std::string_view bytes) {
  if (bytes.size() < 32) {
    byte(0xa0 | static_cast<unsigned>(bytes.size()));
  } else {
    byte(bytes.size() <= 0xFFFF ? 0xda : 0xdb);
    out_ += to_big_endian(bytes.size(), bytes.size() <= 0xFFFF ? 2 : 4);
  }
  out_ += bytes;
}

void MsgpackWriter::unsigned_integer(uint64_t value) {
  if (value <= 0x7F) return byte(static_cast<unsigned>(value));
  const unsigned bytes = value <= 0xFF ? 1 : value <= 0xFFFF ? 2 : value <= 0xFFFFFFFF ? 4 : 8;
  byte(bytes == 1 ? 0xcc : bytes == 2 ? 0xcd : bytes == 4 ? 0xce : 0xcf);
  out_ += to_big_endian(value, bytes);
}

void MsgpackWriter::signed_integer(int64_t value) {
  if (value >= -32 && value <= 127) return byte(static_cast<unsigned>(value) & 0xFF);
  const auto fits = [&](auto limits) { return value >= limits.min() && value <= limits.max(); };
  const unsigned bytes = fits(std::numeric_limits<int8_t>{})    ? 1
                         : fits(std::numeric_limits<int16_t>{}) ? 2
                         : fits(std::numeric_limits<int32_t>{}) ? 4
                                                                : 8;
  byte(bytes == 1 ? 0xd0 : bytes == 2 ? 0xd1 : bytes == 4 ? 0xd2 : 0xd3);
  out_ += to_big_endian(static_cast<uint64_t>(value), bytes);
}

MsgpackReader::Header MsgpackReader::map_or_array() {
  if (reader_.peek() == PackedType::array) return {.count = reader_.array(), .is_map = false};
  return {.count = reader_.map(), .is_map = true};
}

std::string MsgpackReader::raw() {
  if (reader_.peek() != PackedType::array) return std::string(reader_.text());
  std::string bytes;
  for (uint32_t left = reader_.array(); left > 0 && ok(); --left)
    bytes += static_cast<char>(unsigned_integer(0xFF));
  return bytes;
}

bool MsgpackReader::boolean() {
  if (!is_nil()) return reader_.boolean();
  skip();
  return false;
}

int64_t MsgpackReader::signed_integer() {
  const auto number = reader_.written_integer();
  if (!number.fits_int64()) reject();
  return static_cast<int64_t>(number.bits);
}

uint64_t MsgpackReader::unsigned_integer(uint64_t max) {
  auto number = reader_.written_integer();
  if (number.is_signed && static_cast<int64_t>(number.bits) < 0) {
    // Grafana Alloy writes some 16-bit fields with a signed tag and reads them back by their bits.
    if (number.bytes < 2 || max != 0xFFFF) reject();
    number.bits &= 0xFFFF;
  }
  if (number.bits > max) reject();
  return ok() ? number.bits : 0;
}

}  // namespace alloy::cluster
