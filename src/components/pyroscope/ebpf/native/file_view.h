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
  // Returns a part, cut off at the end of this view. It is empty if it begins beyond that.
  FileView part(uint64_t offset, uint64_t size) const;
  // Returns a copy of the bytes, which is shorter if the file ends before.
  std::string text(uint64_t offset, uint64_t size) const;
  // Returns a copy of the text up to the next zero byte.
  std::string name(uint64_t offset) const;
  // Reads a value, which is all zeroes if the file doesn't contain all of it.
  template <class T>
  T record(uint64_t offset) const {
    T value{};
    char bytes[sizeof(T)];
    if (read(offset, bytes) == sizeof(T)) std::memcpy(&value, bytes, sizeof(T));
    return value;
  }

 private:
  // Returns how many bytes were read.
  size_t read(uint64_t offset, std::span<char> bytes) const;

  std::string_view memory_;  // Borrowed bytes, used if there is no file descriptor.
  int descriptor_ = -1;
  uint64_t begin_ = 0;
  uint64_t size_ = 0;
};

}  // namespace alloy::pyroscope::ebpf
