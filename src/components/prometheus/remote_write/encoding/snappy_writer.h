// Writes a snappy block (google/snappy, format_description.txt) directly as literals and copies,
// for a writer that knows itself what repeats: nothing is searched and nothing is written twice.
#pragma once

#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

namespace alloy::prometheus::remote_write {

// Writes the elements of a block; their length is put in front when the block is finished. Copies
// may reach back to its very beginning. The caller must ensure that there is room.
class SnappyWriter {
 public:
  // The block's first bytes are kept free for its length.
  static constexpr size_t preamble_bytes = 5;
  // Returns the maximum size of writing `pieces` literals and copies with `size` bytes in total.
  static constexpr size_t bound(size_t size, size_t pieces) { return size + 8 * pieces + 16; }

  void start(std::span<char> block) {
    block_ = block;
    out_ = block.data() + preamble_bytes;
    literal_ = nullptr;
    copy_size_ = 0;
    position_ = 0;
  }

  // The size of what has been written, unpacked.
  uint32_t position() const { return position_; }
  // Room left in the block.
  size_t room() const { return static_cast<size_t>(block_.data() + block_.size() - out_); }

  void literal(const char* bytes, size_t size) {
    if (copy_size_ != 0) flush_copy();
    if (literal_ == nullptr) literal_ = out_++;  // Reserves one byte for the tag.
    std::memcpy(out_, bytes, size);
    out_ += size;
    position_ += static_cast<uint32_t>(size);
  }

  // Repeats `size` bytes from `position` on; they end at or before the current position.
  void copy(uint32_t position, uint32_t size) {
    const uint32_t distance = position_ - position;
    position_ += size;
    if (copy_size_ != 0) {
      if (copy_distance_ == distance) {
        copy_size_ += size;
        return;
      }
      flush_copy();
    }
    if (literal_ != nullptr) flush_literal();
    copy_distance_ = distance;
    copy_size_ = size;
  }

  // Tells whether copying from this position would only extend the open copy, which is free.
  bool continues(uint32_t position) const {
    return copy_size_ != 0 && position_ - position == copy_distance_;
  }

  // A copy in the form `long_copy` has a tag whose upper six bits are its size less one.
  enum class CopyForm { shortest, long_copy };
  static constexpr size_t long_copy_bytes = 3;
  static constexpr uint32_t copy_size_max = 64;

  // Ends the open literal or copy, and returns how many bytes of the block are in use.
  size_t flush(CopyForm form = CopyForm::shortest) {
    if (literal_ != nullptr) flush_literal();
    if (copy_size_ != 0) flush_copy(form);
    return static_cast<size_t>(out_ - block_.data());
  }

  // Returns the position of the next element, for callers that write elements themselves. Call
  // flush() first.
  char* end() { return out_; }
  void set_end(char* end, uint32_t position) {
    out_ = end;
    position_ = position;
  }

  // Writes the uncompressed length in front of the block's `used` bytes (as flush() returned), and
  // returns the finished block, whose start depends on the size of that length.
  static std::string_view finish(std::span<char> block, size_t used, uint32_t unpacked);

 private:
  void flush_literal();
  void flush_copy(CopyForm form = CopyForm::shortest);

  std::span<char> block_;
  char* out_ = nullptr;
  char* literal_ = nullptr;  // The tag of the open literal.
  uint32_t copy_distance_ = 0;
  uint32_t copy_size_ = 0;  // The length of the unfinished snappy copy.
  uint32_t position_ = 0;
};

}  // namespace alloy::prometheus::remote_write
