// The bytes that a connection has to send next: short ones copied together, messages where they
// are, so that a message is not copied on its way to the kernel.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <sys/uio.h>
#include <vector>

namespace alloy::net::http2 {

class WriteQueue {
 public:
  // `bytes_max` is the maximum size of a system call; 0 means a sensible default.
  explicit WriteQueue(size_t bytes_max) : bytes_max_(bytes_max == 0 ? 1 << 20 : bytes_max) {}

  void copy(std::string_view bytes);
  // `owner` keeps the bytes alive.
  void refer(std::string_view bytes, const std::shared_ptr<const void>& owner);
  // The owner's bytes are about to go: copies those that are still to be sent.
  void disown(const void* owner);

  bool is_empty() const { return next_ == pieces_.size(); }
  bool is_full() const { return bytes_ >= bytes_max_ || pieces_.size() >= pieces_max; }
  std::span<const iovec> pieces() const { return std::span(pieces_).subspan(next_); }
  // Removes this many sent bytes.
  void drop(size_t bytes);

 private:
  static constexpr size_t pieces_max = 256;
  static constexpr size_t block_bytes = 4 << 10;

  void add(const char* data, size_t size);
  char* take_room(size_t size);

  const size_t bytes_max_;
  std::vector<iovec> pieces_;
  size_t next_ = 0;  // The index of the first unsent piece.
  size_t bytes_ = 0;
  std::vector<std::shared_ptr<const void>> owners_;
  // Copied data. Blocks never move, and the first one is kept.
  std::vector<std::unique_ptr<char[]>> blocks_;
  size_t room_ = 0;  // The free bytes in the last block.
  char* free_ = nullptr;
};

}  // namespace alloy::net::http2
