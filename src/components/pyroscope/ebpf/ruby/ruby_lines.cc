#include "components/pyroscope/ebpf/ruby/ruby_lines.h"

#include <bit>
#include <cstring>

namespace alloy::pyroscope::ebpf {
namespace {

// Returns the word at an offset, or zero beyond the end.
uint64_t word_in(const std::string& text, uint64_t offset) {
  uint64_t word = 0;
  if (offset + sizeof word <= text.size()) std::memcpy(&word, text.data() + offset, sizeof word);
  return word;
}

// Returns how many positions in the set are at or before `index`.
uint64_t count_up_to(const std::string& positions, uint64_t index) {
  if (index < RubyLines::counted_positions) {
    constexpr uint64_t counts_in_word = 9;
    constexpr uint64_t count_bits = 7;
    const uint64_t word = word_in(positions, index / counts_in_word * sizeof(uint64_t));
    return word >> (index % counts_in_word * count_bits) & 0x7f;
  }
  index -= RubyLines::counted_positions;
  const uint64_t block =
      RubyLines::counts_bytes + index / RubyLines::block_positions * RubyLines::block_bytes;
  const uint64_t bit = index % RubyLines::block_positions;
  const uint64_t word = bit / 64;
  // A block holds the count of set bits before it, the counts before each later word, and the bits.
  const uint64_t before = word_in(positions, block) & UINT32_MAX;
  const uint64_t counts = word_in(positions, block + 8);
  const uint64_t in_block = word == 0 ? 0 : counts >> ((word - 1) * 9) & 0x1ff;
  const uint64_t bits = word_in(positions, block + 16 + word * sizeof(uint64_t));
  return before + in_block + static_cast<uint64_t>(std::popcount(bits << (63 - bit % 64)));
}

}  // namespace

int64_t RubyLines::at(uint64_t index) const {
  if (lines.size() == 1) return lines.front();
  const uint64_t count = count_up_to(positions, index);
  return count == 0 || count > lines.size() ? 0 : lines[count - 1];
}

}  // namespace alloy::pyroscope::ebpf
