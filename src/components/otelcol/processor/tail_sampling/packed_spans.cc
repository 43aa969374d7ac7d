#include "components/otelcol/processor/tail_sampling/packed_spans.h"

#include <cstring>
#include <lz4.h>
#include <memory>

namespace alloy::otelcol::tail_sampling {
namespace {

// The header in front of each piece.
struct Head {
  uint32_t plain_size = 0;
  uint32_t packed_size = 0;  // Equals plain_size if the piece isn't compressed.
};

// Smaller pieces hardly compress, so spans that come one by one are collected first.
constexpr size_t piece_bytes_min = 1 << 10;
constexpr size_t piece_bytes_max = 64 << 20;
constexpr size_t piece_bytes_usual = 8 << 10;

void write_head(std::string& out, size_t at, size_t plain_size, size_t packed_size) {
  const Head head{.plain_size = static_cast<uint32_t>(plain_size),
                  .packed_size = static_cast<uint32_t>(packed_size)};
  std::memcpy(out.data() + at, &head, sizeof head);
}

// Returns the size, or 0 if that would be above the limit. The compressor of the thread needn't
// forget what it knows of earlier texts, which takes as long as a third of a trace.
int compress(std::string_view plain, char* packed, size_t size_max) {
  thread_local const std::unique_ptr<LZ4_stream_t, decltype(&LZ4_freeStream)> stream(
      LZ4_createStream(), &LZ4_freeStream);
  LZ4_resetStream_fast(stream.get());
  const int size =
      LZ4_compress_fast_continue(stream.get(), plain.data(), packed, static_cast<int>(plain.size()),
                                 static_cast<int>(size_max), 1);
  // A failure corrupts LZ4's stream state.
  if (size == 0) LZ4_initStream(stream.get(), sizeof(LZ4_stream_t));
  return size;
}

}  // namespace

void PackedSpans::add(std::string_view encoded) {
  for (; encoded.size() > piece_bytes_max; encoded.remove_prefix(piece_bytes_max)) {
    add(encoded.substr(0, piece_bytes_max));
  }
  std::string waiting;  // The last piece's spans, followed by the new ones.
  if (open_ < bytes_.size()) {
    if (bytes_.size() - open_ - sizeof(Head) + encoded.size() < piece_bytes_min) {
      bytes_ += encoded;
      const size_t size = bytes_.size() - open_ - sizeof(Head);
      return write_head(bytes_, open_, size, size);
    }
    waiting = bytes_.substr(open_ + sizeof(Head));
    waiting += encoded;
    encoded = waiting;
    bytes_.resize(open_);
  }
  char usual_room[piece_bytes_usual];
  std::unique_ptr<char[]> more_room;
  char* packed = usual_room;
  int packed_size = 0;
  if (encoded.size() >= piece_bytes_min) {
    if (encoded.size() > sizeof usual_room) {
      more_room = std::make_unique_for_overwrite<char[]>(encoded.size());
      packed = more_room.get();
    }
    // A piece that doesn't shrink is stored uncompressed.
    packed_size = compress(encoded, packed, encoded.size() - 1);
  }
  const std::string_view piece =
      packed_size > 0 ? std::string_view(packed, static_cast<size_t>(packed_size)) : encoded;
  bytes_.reserve(open_ + sizeof(Head) + piece.size());
  bytes_.resize(open_ + sizeof(Head));
  write_head(bytes_, open_, encoded.size(), piece.size());
  bytes_ += piece;
  if (encoded.size() >= piece_bytes_min) open_ = bytes_.size();
}

void PackedSpans::clear() {
  std::string().swap(bytes_);
  open_ = 0;
}

Result<> PackedSpans::unpack(std::string_view packed, std::string& out) {
  constexpr std::string_view broken = "packed spans are broken";
  while (!packed.empty()) {
    Head head;
    if (packed.size() < sizeof head) return fail(std::string(broken));
    std::memcpy(&head, packed.data(), sizeof head);
    packed.remove_prefix(sizeof head);
    if (head.packed_size > packed.size() || head.plain_size > piece_bytes_max + piece_bytes_min) {
      return fail(std::string(broken));
    }
    const std::string_view piece = packed.substr(0, head.packed_size);
    packed.remove_prefix(head.packed_size);
    if (head.packed_size == head.plain_size) {
      out += piece;
      continue;
    }
    const size_t begin = out.size();
    out.resize(begin + head.plain_size);
    const int size =
        LZ4_decompress_safe(piece.data(), out.data() + begin, static_cast<int>(piece.size()),
                            static_cast<int>(head.plain_size));
    if (size != static_cast<int>(head.plain_size)) return fail(std::string(broken));
  }
  return {};
}

}  // namespace alloy::otelcol::tail_sampling
