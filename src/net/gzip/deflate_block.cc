#include "net/gzip/deflate_block.h"

#include <algorithm>
#include <span>
#include <vector>

#include "net/gzip/huffman_code.h"

namespace alloy::net {
namespace {

constexpr size_t end_of_block = 256;
constexpr size_t plain_block_max = 0xffff;

// Encodes the lengths of a block's Huffman codes (RFC 1951, section 3.2.7).
class CodeLengths {
 public:
  CodeLengths(std::span<const HuffmanCode> literals, std::span<const HuffmanCode> distances) {
    while (literals.back().length == 0) literals = literals.first(literals.size() - 1);
    while (distances.back().length == 0) distances = distances.first(distances.size() - 1);
    literal_count_ = literals.size();
    distance_count_ = distances.size();
    std::vector<uint8_t> lengths;
    for (const HuffmanCode& code : literals) lengths.push_back(code.length);
    for (const HuffmanCode& code : distances) lengths.push_back(code.length);
    for (size_t i = 0; i < lengths.size();) i += add_run(std::span(lengths).subspan(i));
    std::array<uint32_t, 19> counts = {};
    for (const Item& item : items_) ++counts[item.symbol];
    make_huffman_codes(counts, 7, codes_);
  }

  void write(BitWriter& out) const {
    static constexpr std::array<uint8_t, 19> order = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                      11, 4,  12, 3, 13, 2, 14, 1, 15};
    size_t used = order.size();
    while (codes_[order[used - 1]].length == 0) --used;
    out.reserve(order.size() * 3 + items_.size() * 14);
    out.add(literal_count_ - 257, 5);
    out.add(distance_count_ - 1, 5);
    out.add(used - 4, 4);
    for (size_t i = 0; i < used; ++i) out.add(codes_[order[i]].length, 3);
    for (const Item& item : items_) {
      out.add(codes_[item.symbol]);
      out.add(item.extra, item.extra_bits);
    }
  }

 private:
  struct Item {
    uint8_t symbol;
    uint8_t extra = 0;
    uint8_t extra_bits = 0;
  };

  // Adds the run of equal lengths at the front, and returns how many lengths it covered.
  size_t add_run(std::span<const uint8_t> lengths) {
    const uint8_t length = lengths.front();
    const auto end = std::ranges::find_if(lengths, [=](uint8_t each) { return each != length; });
    const auto run = static_cast<size_t>(end - lengths.begin());
    if (length == 0 && run >= 3) {
      const size_t size = std::min<size_t>(run, 138);
      if (size < 11) {
        items_.push_back({17, static_cast<uint8_t>(size - 3), 3});
      } else {
        items_.push_back({18, static_cast<uint8_t>(size - 11), 7});
      }
      return size;
    }
    items_.push_back({length});
    if (run < 4) return 1;
    const size_t more = std::min<size_t>(run - 1, 6);
    items_.push_back({16, static_cast<uint8_t>(more - 3), 2});
    return more + 1;
  }

  size_t literal_count_ = 0;
  size_t distance_count_ = 0;
  std::vector<Item> items_;
  std::array<HuffmanCode, 19> codes_;
};

// Writes data that doesn't compress as stored blocks.
void write_plain(std::string_view bytes, BlockPlace place, BitWriter& out) {
  do {
    const std::string_view piece = bytes.substr(0, plain_block_max);
    bytes.remove_prefix(piece.size());
    out.reserve(3);
    out.add(place == BlockPlace::last && bytes.empty() ? 1 : 0, 3);
    const auto size = static_cast<uint16_t>(piece.size());
    const auto inverted = static_cast<uint16_t>(~size);
    const char sizes[] = {static_cast<char>(size), static_cast<char>(size >> 8),
                          static_cast<char>(inverted), static_cast<char>(inverted >> 8)};
    out.add_bytes({sizes, sizeof sizes});
    out.add_bytes(piece);
  } while (!bytes.empty());
}

template <class T>
using BySymbol = std::array<T, DeflateItem::symbol_count>;

constexpr size_t extra_bits_of(size_t symbol) {
  constexpr size_t distances = DeflateItem::first_distance_symbol;
  if (symbol >= distances + 4) return (symbol - distances) / 2 - 1;
  return symbol > 264 && symbol < 285 ? (symbol - 261) / 4 : 0;
}

// The writer is passed and returned by value, so that the compiler keeps it in registers.
BitWriter write_items(std::span<const DeflateItem> items, const BySymbol<HuffmanCode>& codes,
                      BitWriter out) {
  BySymbol<uint8_t> lengths;  // Each symbol's length includes its extra bits.
  for (size_t symbol = 0; symbol < lengths.size(); ++symbol)
    lengths[symbol] = static_cast<uint8_t>(codes[symbol].length + extra_bits_of(symbol));
  const auto bits_of = [&codes](DeflateItem item) {
    return codes[item.symbol].bits | uint64_t{item.extra} << codes[item.symbol].length;
  };
  // A size has at most 20 bits and a distance 28, so any two neighbours can be written at once.
  for (; items.size() >= 2; items = items.subspan(2)) {
    const size_t first_length = lengths[items[0].symbol];
    out.add(bits_of(items[0]) | bits_of(items[1]) << first_length,
            first_length + lengths[items[1].symbol]);
  }
  if (!items.empty()) out.add(bits_of(items[0]), lengths[items[0].symbol]);
  return out;
}

}  // namespace

void write_deflate_block(std::span<const DeflateItem> items, std::string_view text,
                         BlockPlace place, BitWriter& out) {
  constexpr size_t distances = DeflateItem::first_distance_symbol;
  BySymbol<uint32_t> counts = {};
  for (const DeflateItem item : items) ++counts[item.symbol];
  ++counts[end_of_block];
  BySymbol<HuffmanCode> codes;
  const auto literal_codes = std::span(codes).first(distances);
  const auto distance_codes = std::span(codes).subspan(distances);
  make_huffman_codes(std::span(counts).first(distances), 15, literal_codes);
  make_huffman_codes(std::span(counts).subspan(distances), 15, distance_codes);
  size_t bits = 0;
  for (size_t symbol = 0; symbol < counts.size(); ++symbol)
    bits += counts[symbol] * (codes[symbol].length + extra_bits_of(symbol));
  if (bits / 8 >= text.size()) return write_plain(text, place, out);
  out.reserve(3);
  out.add(place == BlockPlace::last ? 0b101 : 0b100, 3);
  CodeLengths(literal_codes, distance_codes).write(out);
  out.reserve(bits);
  out = write_items(items, codes, out);
  out.add(codes[end_of_block]);
}

}  // namespace alloy::net
