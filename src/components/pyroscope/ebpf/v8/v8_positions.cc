#include "components/pyroscope/ebpf/v8/v8_positions.h"

namespace alloy::pyroscope::ebpf {
namespace {

// Removes a number from the front. Each byte has seven of its bits, the lowest first.
std::optional<uint64_t> take_v8_number(std::string_view& bytes) {
  uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    number |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return number;
  }
  return std::nullopt;
}

// Returns the size of the first bytecode, or 0. Four bytecodes are prefixes that widen the operands
// of the next one: the even ones to two bytes, the odd ones to four.
size_t v8_bytecode_size(std::string_view bytecode, std::string_view sizes) {
  constexpr uint8_t prefixes = 4;
  const size_t count = sizes.size() / 3;
  if (bytecode.empty()) return 0;
  const auto first = static_cast<uint8_t>(bytecode[0]);
  if (first >= prefixes) return first < count ? static_cast<uint8_t>(sizes[first]) : 0;
  if (bytecode.size() < 2 || static_cast<uint8_t>(bytecode[1]) >= count) return 0;
  return 1 +
         static_cast<uint8_t>(sizes[(1 + first % 2) * count + static_cast<uint8_t>(bytecode[1])]);
}

}  // namespace

// Each entry holds two deltas to the previous entry. The code offset's delta has debugger flags in
// its lowest bits, and the source position's delta has its sign there.
OffsetTable read_v8_positions(std::string_view table, uint32_t flags) {
  OffsetTable positions;
  int64_t offset = -1;  // The offset -1 stands for the function's entry.
  uint64_t position = 0;
  while (const auto step = take_v8_number(table)) {
    const auto change = take_v8_number(table);
    if (!change || *step > UINT32_MAX) break;
    offset += static_cast<int64_t>(*step >> flags);
    position += (*change & 1) != 0 ? ~(*change >> 1) : *change >> 1;
    positions.add(offset, position);
  }
  return positions;
}

OffsetTable read_v8_baseline(const V8Baseline& baseline) {
  OffsetTable offsets;
  std::string_view table = baseline.table;
  int64_t machine_offset = 0;
  size_t offset = 0;
  // The first length is that of the code which sets up the frame.
  while (const auto length = take_v8_number(table)) {
    if (*length > UINT32_MAX || offset >= baseline.bytecode.size()) break;
    machine_offset += static_cast<int64_t>(*length);
    const size_t size = v8_bytecode_size(baseline.bytecode.substr(offset), baseline.sizes);
    if (size == 0) return {};
    offsets.add(machine_offset, offset);
    offset += size;
  }
  return offsets;
}

}  // namespace alloy::pyroscope::ebpf
