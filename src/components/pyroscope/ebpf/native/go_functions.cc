#include "components/pyroscope/ebpf/native/go_functions.h"

#include <algorithm>
#include <cstring>
#include <ranges>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t magic_1_18 = 0xfffffff0;
constexpr uint64_t magic_1_20 = 0xfffffff1;
constexpr size_t word = 8;

// Offsets in the header.
constexpr uint64_t word_size_at = 7;
constexpr uint64_t count_at = 8;
constexpr uint64_t text_at = count_at + 2 * word;
constexpr uint64_t names_at = count_at + 3 * word;
constexpr uint64_t functions_at = count_at + 7 * word;
constexpr uint64_t header_size = count_at + 8 * word;

// Each function has two 4-byte numbers: its start address, and the offset of its details.
constexpr uint64_t entry_size = 8;

}  // namespace

std::optional<GoFunctions> GoFunctions::read(const FileView& table, uint64_t text) {
  GoFunctions functions;
  functions.table_ = table;
  const uint64_t magic = functions.number(0, 4);
  const bool is_known = table.size() >= header_size &&
                        (magic == magic_1_18 || magic == magic_1_20) &&
                        functions.number(word_size_at, 1) == word;
  if (!is_known) return std::nullopt;
  functions.count_ = functions.number(count_at, word);
  functions.names_ = functions.number(names_at, word);
  functions.functions_ = functions.number(functions_at, word);
  const uint64_t size = table.size();
  if (functions.names_ >= size || functions.functions_ >= size ||
      functions.count_ >= (size - functions.functions_) / entry_size) {
    return std::nullopt;
  }
  // Since Go 1.26, the header no longer has the address of the code.
  functions.text_ = functions.number(text_at, word);
  if (functions.text_ == 0) functions.text_ = text;
  if (functions.text_ == 0) return std::nullopt;
  return functions;
}

uint64_t GoFunctions::number(uint64_t offset, size_t bytes) const {
  uint64_t value = 0;
  const std::string text = table_.text(offset, bytes);
  if (text.size() == bytes) std::memcpy(&value, text.data(), bytes);
  return value;
}

uint64_t GoFunctions::begin_of(uint64_t index) const {
  return text_ + number(functions_ + index * entry_size, 4);
}

std::optional<GoFunction> GoFunctions::find(uint64_t address) const {
  // One more entry says where the last function ends.
  const auto indices = std::views::iota(uint64_t{0}, count_ + 1);
  const auto next = std::ranges::upper_bound(indices, address, {},
                                             [this](uint64_t index) { return begin_of(index); });
  if (next == indices.begin() || next == indices.end()) return std::nullopt;
  const uint64_t index = *next - 1;
  const uint64_t more = functions_ + number(functions_ + index * entry_size + 4, 4);
  const uint64_t name = names_ + number(more + 4, 4);
  if (name >= table_.size()) return std::nullopt;
  return GoFunction{begin_of(index), begin_of(*next), table_.name(name)};
}

}  // namespace alloy::pyroscope::ebpf
