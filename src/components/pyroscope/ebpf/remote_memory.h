// Reads structures in the memory of another process. That process keeps running, so the data may be
// freed or overwritten. Pages are cached until cleared, since related data is mostly adjacent and a
// system call costs more than copying a page.
#pragma once

#include <array>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace alloy::pyroscope::ebpf {

class RemoteMemory {
 public:
  static constexpr size_t page_bytes = 4096;
  // Copies the memory at an address, and returns how many bytes could be read.
  using Source = std::function<size_t(uint64_t address, std::span<char> bytes)>;

  explicit RemoteMemory(int pid);
  explicit RemoteMemory(Source source) : source_(std::move(source)) {}

  // Drops the cached pages, so that memory is read again.
  void forget() { used_ = 0; }
  // Returns false unless all of the bytes could be read.
  bool read(uint64_t address, std::span<char> bytes);
  // Reads a value, which is all zeroes unless all of it could be read.
  template <class T>
  T record(uint64_t address) {
    T value{};
    char bytes[sizeof(T)];
    if (read(address, bytes)) std::memcpy(&value, bytes, sizeof(T));
    return value;
  }
  uint64_t word(uint64_t address) { return record<uint64_t>(address); }
  // Returns the bytes, or an empty text unless all of them could be read.
  std::string text(uint64_t address, size_t size);
  // Returns the text up to the next zero, or nothing if none comes within so many bytes.
  std::string terminated_text(uint64_t address, size_t size_max);

 private:
  struct Page {
    uint64_t address = 0;
    bool is_there = false;
    std::array<char, page_bytes> bytes;
  };
  const Page& page_at(uint64_t address);

  Source source_;
  std::vector<Page> pages_;
  size_t used_ = 0;  // Counts the pages read; only the latest are kept.
};

}  // namespace alloy::pyroscope::ebpf
