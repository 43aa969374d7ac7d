#include "components/prometheus/remote_write/encoding/request_parts.h"

#include <cstring>
#include <optional>
#include <utility>

#include <snappy.h>

#include "base/protobuf.h"
#include "components/prometheus/remote_write/encoding/protocol_2.h"
#include "components/prometheus/remote_write/encoding/snappy_writer.h"

namespace alloy::prometheus::remote_write {
namespace {

struct RequestPart {
  PartKind kind = PartKind::plain;
  std::string_view bytes;
};

// Removes and returns the first part, or nothing if the remaining bytes aren't a valid part.
std::optional<RequestPart> take_part(std::string_view& parts) {
  uint32_t size = 0;
  if (parts.size() < part_head_bytes) return std::nullopt;
  const auto kind = static_cast<PartKind>(parts[0]);
  std::memcpy(&size, parts.data() + 1, sizeof size);
  parts.remove_prefix(part_head_bytes);
  if (size > parts.size() || (kind != PartKind::plain && kind != PartKind::compressed)) {
    return std::nullopt;
  }
  const RequestPart part{kind, parts.substr(0, size)};
  parts.remove_prefix(size);
  return part;
}

// Compresses the text into snappy elements, and returns their end.
char* compress_part(std::string_view text, char* out) {
  constexpr size_t short_literal_size_max = 60;
  if (text.empty()) return out;
  if (text.size() <= short_literal_size_max) {
    *out++ = static_cast<char>((text.size() - 1) << 2);
    std::memcpy(out, text.data(), text.size());
    return out + text.size();
  }
  // Snappy writes a length in front, so the bytes that it overwrites are saved and restored.
  const size_t length_bytes = protobuf::varint_size(text.size());
  char before[SnappyWriter::preamble_bytes];
  char* const begin = out - length_bytes;
  std::memcpy(before, begin, length_bytes);
  size_t size = 0;
  snappy::RawCompress(text.data(), text.size(), begin, &size);
  std::memcpy(begin, before, length_bytes);
  return begin + size;
}

}  // namespace

std::string_view join_parts(std::span<const char> parts, uint32_t unpacked, std::string& scratch) {
  const std::string_view all(parts.data(), parts.size());
  // Earlier releases left unfinished requests on disk that are entirely uncompressed.
  if (all.starts_with(symbol_tag)) {
    snappy::Compress(all.data(), all.size(), &scratch);
    return scratch;
  }
  size_t plain_bytes = 0;
  size_t bytes_max = SnappyWriter::preamble_bytes;
  for (std::string_view rest = all; !rest.empty();) {
    const auto part = take_part(rest);
    if (!part) return {};
    const bool is_plain = part->kind == PartKind::plain;
    if (is_plain) plain_bytes += part->bytes.size();
    bytes_max += is_plain ? snappy::MaxCompressedLength(part->bytes.size()) : part->bytes.size();
  }
  // The buffer never shrinks, because enlarging it again would fill it with zeros each time.
  if (scratch.size() < plain_bytes + bytes_max) scratch.resize(plain_bytes + bytes_max);
  const std::span<char> block = std::span(scratch).subspan(plain_bytes);
  char* out = block.data() + SnappyWriter::preamble_bytes;
  // Plain parts one after another are compressed as a whole, as they repeat each other.
  std::string_view plain;
  for (std::string_view rest = all; !rest.empty();) {
    const RequestPart part = *take_part(rest);
    if (part.kind == PartKind::compressed) {
      out = compress_part(std::exchange(plain, {}), out);
      std::memcpy(out, part.bytes.data(), part.bytes.size());
      out += part.bytes.size();
    } else if (plain.empty()) {
      plain = part.bytes;
    } else {
      if (plain.data() != scratch.data()) std::memcpy(scratch.data(), plain.data(), plain.size());
      std::memcpy(scratch.data() + plain.size(), part.bytes.data(), part.bytes.size());
      plain = {scratch.data(), plain.size() + part.bytes.size()};
    }
  }
  out = compress_part(plain, out);
  return SnappyWriter::finish(block, static_cast<size_t>(out - block.data()), unpacked);
}

}  // namespace alloy::prometheus::remote_write
