#include "net/grpc/snappy_frames.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

#include <snappy.h>

namespace alloy::net::grpc {
namespace {

constexpr size_t chunk_bytes_max = 64 << 10;
constexpr std::string_view stream_identifier("\xff\x06\x00\x00sNaPpY", 10);
constexpr size_t head_bytes = 4;
constexpr size_t checksum_bytes = 4;

enum ChunkType : unsigned char {
  compressed = 0x00,
  uncompressed = 0x01,
  first_skippable = 0x80,
  identifier = 0xff,
};

constexpr std::array<uint32_t, 256> make_table() {
  std::array<uint32_t, 256> table{};
  for (uint32_t i = 0; i < table.size(); ++i) {
    uint32_t value = i;
    for (int bit = 0; bit < 8; ++bit) value = value & 1 ? value >> 1 ^ 0x82f63b78 : value >> 1;
    table[i] = value;
  }
  return table;
}
constexpr std::array<uint32_t, 256> crc_table = make_table();

uint32_t crc32c_portable(uint32_t crc, std::string_view data) {
  for (const char c : data) crc = crc >> 8 ^ crc_table[(crc ^ static_cast<uint8_t>(c)) & 0xff];
  return crc;
}

#if defined(__x86_64__)
// Uses the CPU's CRC instruction, which keeps up with snappy. The table version doesn't.
__attribute__((target("sse4.2"))) uint32_t crc32c_fast(uint32_t crc, std::string_view data) {
  uint64_t wide = crc;
  for (; data.size() >= 8; data.remove_prefix(8)) {
    uint64_t word = 0;
    std::memcpy(&word, data.data(), 8);
    wide = __builtin_ia32_crc32di(wide, word);
  }
  return crc32c_portable(static_cast<uint32_t>(wide), data);
}
#endif

uint32_t masked_crc32c(std::string_view data) {
#if defined(__x86_64__)
  static const bool is_fast = __builtin_cpu_supports("sse4.2") != 0;
  const uint32_t crc = ~(is_fast ? crc32c_fast(~0U, data) : crc32c_portable(~0U, data));
#else
  const uint32_t crc = ~crc32c_portable(~0U, data);
#endif
  return (crc >> 15 | crc << 17) + 0xa282ead8;
}

void put_little(char* out, uint32_t value, size_t bytes) {
  for (size_t i = 0; i < bytes; ++i) out[i] = static_cast<char>(value >> (8 * i) & 0xff);
}

uint32_t get_little(std::string_view text) {
  uint32_t value = 0;
  for (size_t i = 0; i < text.size(); ++i)
    value |= static_cast<uint32_t>(static_cast<uint8_t>(text[i])) << (8 * i);
  return value;
}

// Extends `out` by room for one chunk's content, and returns where that room begins.
Result<char*> grow(std::string& out, size_t size, size_t size_max) {
  const size_t before = out.size();
  if (before + size > size_max) return fail("snappy: too large", ErrorKind::full);
  if (out.capacity() < before + size) out.reserve(std::max(before + size, before * 2));
  out.resize_and_overwrite(before + size, [=](char*, size_t) { return before + size; });
  return out.data() + before;
}

Result<> add_chunk(std::string& out, ChunkType type, std::string_view data, size_t size_max) {
  if (data.size() < checksum_bytes) return fail("snappy: corrupt input");
  const uint32_t checksum = get_little(data.substr(0, checksum_bytes));
  data.remove_prefix(checksum_bytes);
  size_t size = data.size();
  if (type == compressed && !snappy::GetUncompressedLength(data.data(), data.size(), &size))
    return fail("snappy: corrupt input");
  if (size > chunk_bytes_max) return fail("snappy: corrupt input");
  TRY(char* const place, grow(out, size, size_max));
  if (type == uncompressed)
    std::copy(data.begin(), data.end(), place);
  else if (!snappy::RawUncompress(data.data(), data.size(), place))
    return fail("snappy: corrupt input");
  if (masked_crc32c({place, size}) != checksum) return fail("snappy: corrupt input");
  return {};
}

}  // namespace

std::string compress_snappy_frames(std::string_view message) {
  std::string out(stream_identifier);
  while (!message.empty()) {
    const std::string_view piece = message.substr(0, chunk_bytes_max);
    message.remove_prefix(piece.size());
    const size_t begin = out.size();
    const size_t content = begin + head_bytes + checksum_bytes;
    size_t size = 0;
    out.resize_and_overwrite(
        content + snappy::MaxCompressedLength(piece.size()), [&](char* data, size_t) {
          snappy::RawCompress(piece.data(), piece.size(), data + content, &size);
          return content + size;
        });
    ChunkType type = compressed;
    // A chunk stays uncompressed if compression saves too little to be worth decompressing.
    if (size >= piece.size() - piece.size() / 8) {
      type = uncompressed;
      size = piece.size();
      out.replace(content, out.npos, piece);
    }
    out[begin] = static_cast<char>(type);
    put_little(&out[begin + 1], static_cast<uint32_t>(size + checksum_bytes), 3);
    put_little(&out[begin + head_bytes], masked_crc32c(piece), checksum_bytes);
  }
  return out;
}

Result<std::string> decompress_snappy_frames(std::string_view frames, size_t size_max) {
  std::string out;
  if (!frames.empty() && !frames.starts_with(stream_identifier))
    return fail("snappy: corrupt input");
  while (!frames.empty()) {
    if (frames.size() < head_bytes) return fail("unexpected EOF");
    const auto type = static_cast<ChunkType>(static_cast<unsigned char>(frames[0]));
    const size_t size = get_little(frames.substr(1, 3));
    frames.remove_prefix(head_bytes);
    if (size > frames.size()) return fail("unexpected EOF");
    const std::string_view data = frames.substr(0, size);
    frames.remove_prefix(size);
    if (type == compressed || type == uncompressed) {
      TRY(add_chunk(out, type, data, size_max));
    } else if (type == identifier) {
      if (data != stream_identifier.substr(head_bytes)) return fail("snappy: corrupt input");
    } else if (type < first_skippable) {
      return fail("snappy: unsupported input");
    }
  }
  return out;
}

}  // namespace alloy::net::grpc
