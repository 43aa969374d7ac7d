#include "net/gzip/telemetry_gzip.h"

#include <algorithm>
#include <array>
#include <libdeflate.h>
#include <memory>
#include <string_view>

#include "net/gzip/bit_writer.h"
#include "net/gzip/deflate_block.h"
#include "net/gzip/repeat_finder.h"

namespace alloy::net {
namespace {

// A text in pieces is copied into a buffer of this size, one part after the other. It fits into the
// cache of a processor.
constexpr size_t buffer_bytes = 8 * repeat_distance_max;
// Telemetry gets at least this much smaller, as a rule.
constexpr size_t usual_ratio = 8;

// Compresses a text of which only a part is in memory at a time.
class Deflater {
 public:
  explicit Deflater(BitWriter& out) : out_(out) {}

  // Compresses the memory from `at` to `end`. From `begin` on, it has the text that came before.
  void write(const char* begin, const char* at, const char* end, BlockPlace place) {
    checksum_ = libdeflate_crc32(checksum_, at, static_cast<size_t>(end - at));
    finder_.set_text(begin, end);
    do {
      const Block block = fill_block(begin, at, end);
      write_deflate_block({items_.data(), block.items}, {at, block.end},
                          block.end == end ? place : BlockPlace::inner, out_);
      at = block.end;
    } while (at != end);
  }
  uint32_t checksum() const { return checksum_; }

 private:
  // Larger blocks would spend fewer bytes on Huffman tables, but the codes would fit worse.
  static constexpr size_t block_items = 48 << 10;
  struct Block {
    const char* end;
    size_t items;
  };

  // A call for each byte would cost as much as the search, so all is inlined.
  [[gnu::flatten]] Block fill_block(const char* begin, const char* at, const char* end) {
    DeflateItem* item = items_.data();
    const DeflateItem* const full = item + block_items;
    const char* const last = end - std::min<size_t>(end - at, RepeatFinder::hashed_bytes);
    const char* after_repeat = at;
    if (at == begin && at != end) *item++ = DeflateItem::of_byte(*at++);
    while (at < last && item < full) {
      item[0] = DeflateItem::of_byte(at[0]);
      const Repeat repeat = finder_.find(at, after_repeat);
      if (repeat.size == 0) {
        ++item;
        ++at;
        continue;
      }
      // The repeat may begin up to two bytes later, or earlier, replacing literal items.
      item[1] = DeflateItem::of_byte(at[1]);
      item += repeat.begin - at;
      *item++ = DeflateItem::of_size(repeat.size);
      *item++ = DeflateItem::of_distance(repeat.distance);
      at = after_repeat = repeat.begin + repeat.size;
    }
    while (at < end && item < full) *item++ = DeflateItem::of_byte(*at++);
    return {.end = at, .items = static_cast<size_t>(item - items_.data())};
  }

  BitWriter& out_;
  uint32_t checksum_ = 0;
  RepeatFinder finder_;
  std::array<DeflateItem, block_items + 3> items_;  // The last match search may add four items.
};

void deflate_pieces(const Pieces& text, Deflater& deflater) {
  const auto buffer = std::make_unique_for_overwrite<char[]>(buffer_bytes);
  char* const begin = buffer.get();
  const char* at = begin;
  char* end = begin;
  for (std::string_view piece : text) {
    while (!piece.empty()) {
      if (end == begin + buffer_bytes) {
        deflater.write(begin, at, end, BlockPlace::inner);
        at = end = std::copy(end - repeat_distance_max, end, begin);
      }
      const size_t size = std::min<size_t>(piece.size(), begin + buffer_bytes - end);
      piece.copy(end, size);
      piece.remove_prefix(size);
      end += size;
    }
  }
  deflater.write(begin, at, end, BlockPlace::last);
}

}  // namespace

std::string gzip_telemetry(const Pieces& text) {
  // RFC 1952: no name, no time, an unknown system.
  static constexpr std::string_view head("\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff", 10);
  std::string packed(head);
  BitWriter out(packed);
  out.reserve(text.bytes() * 8 / usual_ratio);
  const auto deflater = std::make_unique<Deflater>(out);
  if (text.count() > 1) {
    deflate_pieces(text, *deflater);
  } else {
    const std::string_view whole = text.count() > 0 ? *text.begin() : "";
    deflater->write(whole.data(), whole.data(), whole.data() + whole.size(), BlockPlace::last);
  }
  const auto size = static_cast<uint32_t>(text.bytes());
  const uint64_t trailer = deflater->checksum() | uint64_t{size} << 32;
  char last[sizeof trailer];
  for (size_t i = 0; i < sizeof last; ++i) last[i] = static_cast<char>(trailer >> 8 * i);
  out.add_bytes({last, sizeof last});
  out.finish();
  return packed;
}

}  // namespace alloy::net
