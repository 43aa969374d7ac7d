// Caches details about the machine code that a virtual machine has generated, by address range.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "components/pyroscope/ebpf/address_cache.h"
#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

struct CodeRange {
  uint64_t begin = 0;
  uint64_t end = 0;
  // `mark` is a few bytes that stay at `mark_address` while the code exists. Without them, the
  // range stands for addresses where nothing was found, which are searched again after a while.
  uint64_t mark_address = 0;
  std::string mark = {};
};

// `Code` is derived from CodeRange.
template <class Code>
class CodeCache {
 public:
  // `read` returns the code around the address. The result is valid until the next call; it is null
  // if there is no code. `now` is in nanoseconds.
  template <class Read>
  const Code* find(uint64_t address, uint64_t now, RemoteMemory& memory, const Read& read) {
    auto known = entries_.upper_bound(address);
    if (known == entries_.end() || address < known->second.code.begin ||
        !is_still_there(known->second, now, memory)) {
      Code code = read();
      if (address < code.begin || address >= code.end) return nullptr;
      known = insert({std::move(code), now});
    }
    return known->second.code.mark.empty() ? nullptr : &known->second.code;
  }

 private:
  static constexpr size_t entries_max = 20'000;
  struct Entry {
    Code code;
    uint64_t checked = 0;
  };
  using Entries = std::map<uint64_t, Entry>;  // The key is the end of the code.

  // Checks that the code's identifying bytes are unchanged, unless that was checked lately.
  static bool is_still_there(Entry& entry, uint64_t now, RemoteMemory& memory) {
    const CodeRange& code = entry.code;
    if (code.mark.empty()) return is_trusted(Trust::in_vain, entry.checked, now);
    if (is_trusted(Trust::lasting, entry.checked, now)) return true;
    if (memory.text(code.mark_address, code.mark.size()) != code.mark) return false;
    entry.checked = now;
    return true;
  }
  // Inserts the entry, and removes earlier entries whose addresses overlap it.
  Entries::iterator insert(Entry entry) {
    if (entries_.size() >= entries_max) entries_.clear();
    const uint64_t end = entry.code.end;
    auto next = entries_.upper_bound(entry.code.begin);
    while (next != entries_.end() && next->second.code.begin < end) next = entries_.erase(next);
    return entries_.emplace_hint(next, end, std::move(entry));
  }

  Entries entries_;
};

}  // namespace alloy::pyroscope::ebpf
