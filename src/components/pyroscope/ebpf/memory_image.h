// The memory of a fake process, for tests.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

class MemoryImage {
 public:
  static constexpr uint64_t first_address = RemoteMemory::page_bytes;

  template <class T>
  void put(uint64_t address, T value) {
    put_text(address, {reinterpret_cast<const char*>(&value), sizeof value});
  }
  void put_text(uint64_t address, std::string_view text) {
    for (const char byte : text) {
      std::string& page = pages_[address / RemoteMemory::page_bytes];
      page.resize(RemoteMemory::page_bytes);
      page[address++ % RemoteMemory::page_bytes] = byte;
    }
  }
  // The result refers to this object, which must outlive it.
  RemoteMemory memory() const {
    return RemoteMemory([this](uint64_t address, std::span<char> bytes) -> size_t {
      const auto page = pages_.find(address / RemoteMemory::page_bytes);
      return page == pages_.end() ? 0 : page->second.copy(bytes.data(), bytes.size());
    });
  }

 private:
  std::map<uint64_t, std::string> pages_;
};

// Returns memory that has these bytes from the first address on. It refers to them.
inline RemoteMemory memory_with(std::string_view content) {
  return RemoteMemory([content](uint64_t address, std::span<char> bytes) -> size_t {
    const uint64_t offset = address - MemoryImage::first_address;
    if (offset >= content.size()) return 0;
    std::ranges::fill(bytes, '\0');
    content.copy(bytes.data(), bytes.size(), offset);
    return bytes.size();
  });
}

}  // namespace alloy::pyroscope::ebpf
