// A Deflate block: a part of the output with its own Huffman codes (RFC 1951, section 3.2.3).
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "net/gzip/bit_writer.h"
#include "net/gzip/repeat_finder.h"

namespace alloy::net {

// A block is a list of items: one per literal byte, and two per repeat (size and distance). All
// items have the same type, so they are counted and written without a branch.
struct DeflateItem {
  // Literals and lengths use the symbols of RFC 1951, section 3.2.5. Distance symbols follow.
  static constexpr size_t first_distance_symbol = 286;
  static constexpr size_t symbol_count = first_distance_symbol + 30;

  static constexpr DeflateItem of_byte(char byte) { return {static_cast<uint8_t>(byte), 0}; }
  static constexpr DeflateItem of_size(size_t size) {
    return size == repeat_bytes_max ? DeflateItem{285, 0} : of_number<2>(257, size - 3);
  }
  static constexpr DeflateItem of_distance(size_t distance) {
    return of_number<1>(first_distance_symbol, distance - 1);
  }

  uint16_t symbol;
  uint16_t extra;  // The bits that follow the symbol's code.

 private:
  // A symbol encodes the highest set bit of a number and the `exact_bits` bits after it.
  template <int exact_bits>
  static constexpr DeflateItem of_number(size_t first_symbol, size_t number) {
    const auto extra_bits =
        static_cast<size_t>(std::bit_width(number | 1U << exact_bits)) - 1 - exact_bits;
    const size_t high = number >> extra_bits;
    return {static_cast<uint16_t>(first_symbol + (extra_bits << exact_bits) + high),
            static_cast<uint16_t>(number - (high << extra_bits))};
  }
};

enum class BlockPlace : uint8_t { inner, last };

// Writes the items, or the text that they stand for if that is shorter.
void write_deflate_block(std::span<const DeflateItem> items, std::string_view text,
                         BlockPlace place, BitWriter& out);

}  // namespace alloy::net
