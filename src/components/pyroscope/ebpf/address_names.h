// Maps addresses to function names, from /proc/kallsyms or the perf map of a JIT compiler.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::pyroscope::ebpf {

class AddressNames {
 public:
  // Parses lines of the form "address type name".
  static AddressNames read_kernel(std::string_view text);
  // Parses lines of the form "address size name", and keeps those that cover a wanted address.
  static AddressNames read_perf_map(std::string_view text, const std::set<uint64_t>& wanted);
  // Returns the name at an address, or an empty one. It is valid as long as this object.
  std::string_view find(uint64_t address) const;

 private:
  struct Entry {
    uint64_t address = 0;
    uint32_t size = 0;  // 0 means that the function extends to the next entry.
    uint32_t name = 0;  // The offset of the zero-terminated name in `names_`.
  };
  void add(uint64_t address, uint64_t size, std::string_view name);

  std::string names_;
  std::vector<Entry> entries_;  // The entries are sorted by address.
};

}  // namespace alloy::pyroscope::ebpf
