// The prefix codes of Deflate (RFC 1951): the lengths that suit how often each symbol occurs, and
// the bits that follow from them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace alloy::net {

struct HuffmanCode {
  uint16_t bits = 0;  // The code's first bit is the lowest.
  uint8_t length = 0;
};

// Makes a code for the symbols with a count. At least two symbols get one, because some decoders
// refuse less. No code is longer than `length_max`, which has to leave room for all symbols.
void make_huffman_codes(std::span<const uint32_t> counts, size_t length_max,
                        std::span<HuffmanCode> codes);

}  // namespace alloy::net
