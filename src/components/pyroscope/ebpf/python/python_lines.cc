#include "components/pyroscope/ebpf/python/python_lines.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t code_unit_bytes = 2;

int8_t signed_byte(std::string_view table, size_t at) { return static_cast<int8_t>(table[at]); }

// The table has pairs of differences, in bytes and in lines, from one entry to the next.
int64_t line_by_differences(std::string_view table, int64_t first_line, uint64_t offset) {
  int64_t line = first_line;
  uint64_t reached = 0;
  for (size_t at = 0; at + 1 < table.size(); at += 2) {
    reached += static_cast<uint8_t>(table[at]);
    if (reached > offset) break;
    line += signed_byte(table, at + 1);
  }
  return line;
}

// The table has pairs of a range's length and its line's distance from the previous line.
int64_t line_by_ranges(std::string_view table, int64_t first_line, uint64_t offset) {
  constexpr int8_t no_line = -128;
  int64_t line = first_line;
  uint64_t end = 0;
  for (size_t at = 0; at + 1 < table.size(); at += 2) {
    end += static_cast<uint8_t>(table[at]);
    const int8_t difference = signed_byte(table, at + 1);
    if (difference != no_line) line += difference;
    if (end > offset) return difference == no_line ? first_line : line;
  }
  return first_line;
}

// Reads numbers of six bits per byte, the lowest first; 64 means that more follow.
class LocationNumbers {
 public:
  explicit LocationNumbers(std::string_view table) : table_(table) {}

  bool has_more() const { return at_ < table_.size(); }
  uint8_t byte() { return has_more() ? static_cast<uint8_t>(table_[at_++]) : 0; }
  // Only the first byte of an entry has its highest bit set.
  void skip_entry() {
    while (has_more() && (static_cast<uint8_t>(table_[at_]) & 0x80) == 0) ++at_;
  }
  int64_t signed_number() {
    uint64_t value = 0;
    for (int shift = 0; shift < 36; shift += 6) {
      const uint8_t next = byte();
      value |= uint64_t{next & 63U} << shift;
      if ((next & 64) == 0) break;
    }
    const auto size = static_cast<int64_t>(value >> 1);
    return (value & 1) != 0 ? -size : size;
  }

 private:
  std::string_view table_;
  size_t at_ = 0;
};

// Each entry of this table begins with its kind and the number of code units that it covers.
int64_t line_by_locations(std::string_view table, int64_t first_line, uint64_t offset) {
  constexpr uint8_t one_line_min = 10;
  constexpr uint8_t one_line_max = 12;
  constexpr uint8_t without_columns = 13;
  constexpr uint8_t with_columns = 14;
  constexpr uint8_t without_line = 15;
  int64_t line = first_line;
  uint64_t end = 0;
  for (LocationNumbers numbers(table); numbers.has_more(); numbers.skip_entry()) {
    const uint8_t begin = numbers.byte();
    const uint8_t kind = begin >> 3 & 15;
    end += ((begin & 7U) + 1) * code_unit_bytes;
    if (kind >= one_line_min && kind <= one_line_max) line += kind - one_line_min;
    if (kind == without_columns || kind == with_columns) line += numbers.signed_number();
    if (end > offset) return kind == without_line ? first_line : line;
  }
  return first_line;
}

}  // namespace

int64_t python_line(PythonLineTable kind, std::string_view table, int64_t first_line,
                    uint64_t offset) {
  switch (kind) {
    case PythonLineTable::differences:
      return line_by_differences(table, first_line, offset);
    case PythonLineTable::ranges:
      return line_by_ranges(table, first_line, offset);
    default:
      return line_by_locations(table, first_line, offset);
  }
}

}  // namespace alloy::pyroscope::ebpf
