#include "components/pyroscope/ebpf/address_names.h"

#include <algorithm>
#include <charconv>

#include "base/text.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t names_bytes_max = UINT32_MAX;

struct Line {
  uint64_t address = 0;
  std::string_view second;  // The line's second word: a type or a size.
  std::string_view rest;
};

uint64_t hexadecimal_in(std::string_view text) {
  uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, 16);
  return value;
}

// Calls `visit(line)` for each line with three parts.
template <class Visit>
void visit_lines(std::string_view text, const Visit& visit) {
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const size_t first = line.find(' ');
    const size_t second = line.find(' ', first + 1);
    if (first == std::string_view::npos || second == std::string_view::npos) continue;
    const std::string_view rest = trim(line.substr(second));
    if (rest.empty()) continue;
    visit(Line{hexadecimal_in(line), line.substr(first + 1, second - first - 1), rest});
  }
}

}  // namespace

void AddressNames::add(uint64_t address, uint64_t size, std::string_view name) {
  if (names_.size() + name.size() >= names_bytes_max) return;
  entries_.push_back({.address = address,
                      .size = static_cast<uint32_t>(std::min<uint64_t>(size, UINT32_MAX)),
                      .name = static_cast<uint32_t>(names_.size())});
  names_ += name;
  names_ += '\0';
}

AddressNames AddressNames::read_kernel(std::string_view text) {
  AddressNames names;
  visit_lines(text, [&names](const Line& line) {
    const bool is_function = line.second == "t" || line.second == "T";
    // In kernel modules, the module's name follows after a tab.
    if (is_function && line.address != 0)
      names.add(line.address, 0, line.rest.substr(0, line.rest.find('\t')));
  });
  std::ranges::sort(names.entries_, {}, &Entry::address);
  names.names_.shrink_to_fit();
  names.entries_.shrink_to_fit();
  return names;
}

AddressNames AddressNames::read_perf_map(std::string_view text, const std::set<uint64_t>& wanted) {
  AddressNames names;
  visit_lines(text, [&](const Line& line) {
    const uint64_t size = hexadecimal_in(line.second);
    const auto next = wanted.lower_bound(line.address);
    if (next != wanted.end() && *next - line.address < size)
      names.add(line.address, size, line.rest);
  });
  // The function compiled last for an address wins: it is sorted first, and the others are removed.
  std::ranges::sort(names.entries_, {},
                    [](const Entry& entry) { return std::pair(entry.address, ~entry.name); });
  const auto others = std::ranges::unique(names.entries_, {}, &Entry::address);
  names.entries_.erase(others.begin(), others.end());
  return names;
}

std::string_view AddressNames::find(uint64_t address) const {
  const auto next = std::ranges::upper_bound(entries_, address, {}, &Entry::address);
  if (next == entries_.begin()) return {};
  const Entry& entry = *std::prev(next);
  if (entry.size != 0 && address - entry.address >= entry.size) return {};
  return names_.c_str() + entry.name;
}

}  // namespace alloy::pyroscope::ebpf
