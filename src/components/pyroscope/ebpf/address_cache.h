// Caches the functions of a process by the address at which its interpreter describes them. The
// interpreter may reuse an address at any time, so entries are checked.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

namespace alloy::pyroscope::ebpf {

// How long an entry is trusted without a check, in nanoseconds. To check at each sample would take
// half of the time.
enum class Trust : uint64_t {
  // Interpreters with reference counting may reuse a freed function's memory at once.
  brief = 100'000'000,
  // Virtual machines only reuse a function's memory after a full garbage collection.
  lasting = 1'000'000'000,
  // Repeating a failed search, as in WebAssembly code, would take long and fail again.
  in_vain = 10'000'000'000,
};

// Tells whether an entry needs no check yet. The samples of several CPUs don't come in order.
inline bool is_trusted(Trust trust, uint64_t checked, uint64_t now) {
  return now < checked + static_cast<uint64_t>(trust);
}

// Returns one key for two addresses. The odd factor makes it most unlikely that two pairs share
// one.
inline uint64_t key_of(uint64_t first, uint64_t second) {
  return first * 0x9e37'79b9'7f4a'7c15 + second;
}

template <class T>
class AddressCache {
 public:
  explicit AddressCache(Trust trust, size_t entries_max = 50'000)
      : trust_(trust), entries_max_(entries_max) {}

  // `identify` returns bytes that distinguish the function from others, or nothing if there is no
  // function. `read` returns the function or null. `now` is in nanoseconds.
  template <class Identify, class Read>
  std::shared_ptr<const T> find(uint64_t address, uint64_t now, const Identify& identify,
                                const Read& read) {
    const auto known = entries_.find(address);
    if (known != entries_.end() && is_trusted(trust_, known->second.checked, now))
      return known->second.value;
    std::string identity = identify();
    if (identity.empty()) return nullptr;
    if (known != entries_.end() && known->second.identity == identity) {
      known->second.checked = now;
      return known->second.value;
    }
    std::shared_ptr<const T> value = read();
    if (!value) return nullptr;
    if (entries_.size() >= entries_max_) entries_.clear();
    entries_.insert_or_assign(address, Entry{std::move(identity), now, value});
    return value;
  }

 private:
  struct Entry {
    std::string identity;
    uint64_t checked = 0;  // When the identity was last confirmed.
    std::shared_ptr<const T> value;
  };
  Trust trust_;
  size_t entries_max_;
  std::unordered_map<uint64_t, Entry> entries_;
};

}  // namespace alloy::pyroscope::ebpf
