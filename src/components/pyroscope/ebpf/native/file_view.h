// A part of a file that somebody else may change at any time. So it is read piece by piece, and
// never mapped: whoever reads a mapping where the file has been cut off is killed by the kernel.
#pragma once

#include <concepts>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>

namespace alloy::pyroscope::ebpf {

// Borrows the file, like a string_view.
class FileView {
 public:
  FileView() = default;
  FileView(int descriptor, uint64_t size) : descriptor_(descriptor), size_(size) {}
  // A file that is in memory already.
  template <std::convertible_to<std::string_view> Text>
  FileView(const Text& text) : memory_(text), size_(memory_.size()) {}

  uint64_t size() const { return size_; }
  // Ends where this one does; empty behind it.
  FileView part(uint64_t offset, uint64_t size) const;
  // A copy of what is there, which is shorter if the file ends before.
  std::string text(uint64_t offset, uint64_t size) const;
  // The same up to the next zero.
  std::string name(uint64_t offset) const;
  // Zeroes if not all of it is there.
  template <class T>
  T record(uint64_t offset) const {
    T value{};
    char bytes[sizeof(T)];
    if (read(offset, bytes) == sizeof(T)) std::memcpy(&value, bytes, sizeof(T));
    return value;
  }

 private:
  // Returns how many bytes there were.
  size_t read(uint64_t offset, std::span<char> bytes) const;

  std::string_view memory_;  // Borrowed. Used if there is no descriptor.
  int descriptor_ = -1;
  uint64_t begin_ = 0;
  uint64_t size_ = 0;
};

}  // namespace alloy::pyroscope::ebpf
