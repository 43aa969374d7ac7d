#include "net/gzip/huffman_code.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace alloy::net {
namespace {

constexpr size_t code_bits_max = 15;
using LengthCounts = std::array<uint32_t, code_bits_max + 1>;  // Indexed by code length.

// Returns how many symbols have a code of each length; longer codes count as `length_max`. `leaves`
// holds the symbols' counts, the smallest first.
LengthCounts count_lengths(std::vector<uint64_t> leaves, size_t length_max) {
  const size_t size = leaves.size();
  std::vector<uint64_t> inner;  // The weights of inner nodes, which come in ascending order, too.
  inner.reserve(size);
  std::vector<size_t> leaf_parents(size);
  std::vector<size_t> inner_parents(size);
  size_t next_leaf = 0;
  size_t next_inner = 0;
  const auto take_smallest = [&] {
    const bool is_leaf =
        next_inner == inner.size() || (next_leaf < size && leaves[next_leaf] <= inner[next_inner]);
    if (is_leaf) {
      leaf_parents[next_leaf] = inner.size();
      return leaves[next_leaf++];
    }
    inner_parents[next_inner] = inner.size();
    return inner[next_inner++];
  };
  while (inner.size() + 1 < size) {
    const uint64_t first = take_smallest();
    inner.push_back(first + take_smallest());
  }
  std::vector<size_t> depths(inner.size());  // The last node is the root.
  for (size_t i = inner.size() - 1; i-- > 0;) depths[i] = depths[inner_parents[i]] + 1;
  LengthCounts counts = {};
  for (const size_t parent : leaf_parents) ++counts[std::min(depths[parent] + 1, length_max)];
  return counts;
}

// Cutting codes to `length_max` overfills the code space, so shorter codes are lengthened.
void fit(LengthCounts& counts, size_t length_max) {
  uint64_t used = 0;  // The used code space, in units of one longest code.
  for (size_t length = 1; length <= length_max; ++length) {
    used += uint64_t{counts[length]} << (length_max - length);
  }
  for (const uint64_t room = uint64_t{1} << length_max; used > room; --used) {
    size_t length = length_max - 1;
    while (counts[length] == 0) --length;
    // A code of this length gets one bit longer, and one of the longest becomes its sibling.
    --counts[length];
    counts[length + 1] += 2;
    --counts[length_max];
  }
}

// Deflate sends a code's first bit first, and everything else from the lowest bit on.
uint16_t reversed(uint32_t code, size_t length) {
  uint32_t result = 0;
  for (size_t i = 0; i < length; ++i) result |= (code >> i & 1) << (length - 1 - i);
  return static_cast<uint16_t>(result);
}

}  // namespace

void make_huffman_codes(std::span<const uint32_t> counts, size_t length_max,
                        std::span<HuffmanCode> codes) {
  std::ranges::fill(codes, HuffmanCode());
  std::vector<size_t> symbols;
  for (size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] > 0) symbols.push_back(i);
  }
  for (size_t i = 0; symbols.size() < 2; ++i) {
    if (counts[i] == 0) symbols.push_back(i);
  }
  std::ranges::sort(symbols, {}, [&](size_t symbol) { return std::pair(counts[symbol], symbol); });
  std::vector<uint64_t> weights;
  weights.reserve(symbols.size());
  for (const size_t symbol : symbols) weights.push_back(std::max<uint64_t>(counts[symbol], 1));
  LengthCounts lengths = count_lengths(std::move(weights), length_max);
  fit(lengths, length_max);

  size_t next = 0;
  for (size_t length = length_max; length > 0; --length) {
    for (uint32_t i = 0; i < lengths[length]; ++i) {
      codes[symbols[next++]].length = static_cast<uint8_t>(length);
    }
  }
  // RFC 1951, section 3.2.2.
  std::array<uint32_t, code_bits_max + 2> next_code = {};
  for (size_t length = 1; length <= length_max; ++length) {
    next_code[length + 1] = (next_code[length] + lengths[length]) << 1;
  }
  for (HuffmanCode& code : codes) {
    if (code.length > 0) code.bits = reversed(next_code[code.length]++, code.length);
  }
}

}  // namespace alloy::net
