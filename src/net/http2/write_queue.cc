#include "net/http2/write_queue.h"

#include <algorithm>
#include <cstring>

namespace alloy::net::http2 {

char* WriteQueue::take_room(size_t size) {
  if (room_ < size) {
    const size_t block = std::max(size, block_bytes);
    blocks_.push_back(std::make_unique_for_overwrite<char[]>(block));
    free_ = blocks_.back().get();
    room_ = block;
  }
  room_ -= size;
  return std::exchange(free_, free_ + size);
}

void WriteQueue::add(const char* data, size_t size) {
  bytes_ += size;
  if (!is_empty()) {
    iovec& last = pieces_.back();
    if (static_cast<const char*>(last.iov_base) + last.iov_len == data) {
      last.iov_len += size;
      return;
    }
  }
  pieces_.push_back({const_cast<char*>(data), size});
}

void WriteQueue::copy(std::string_view bytes) {
  if (bytes.empty()) return;
  char* const place = take_room(bytes.size());
  std::memcpy(place, bytes.data(), bytes.size());
  add(place, bytes.size());
}

void WriteQueue::refer(std::string_view bytes, const std::shared_ptr<const void>& owner) {
  if (bytes.empty()) return;
  if (owners_.empty() || owners_.back() != owner) owners_.push_back(owner);
  add(bytes.data(), bytes.size());
}

void WriteQueue::disown(const void* owner) {
  const auto is_gone = [&](const auto& each) { return each.get() == owner; };
  if (std::ranges::none_of(owners_, is_gone)) return;
  // This case is rare, so all unsent pieces are copied, not only this owner's.
  for (size_t i = next_; i < pieces_.size(); ++i) {
    iovec& piece = pieces_[i];
    char* const place = take_room(piece.iov_len);
    std::memcpy(place, piece.iov_base, piece.iov_len);
    piece.iov_base = place;
  }
  owners_.clear();
}

void WriteQueue::drop(size_t bytes) {
  while (bytes > 0) {
    iovec& first = pieces_[next_];
    const size_t sent = std::min(bytes, first.iov_len);
    first.iov_base = static_cast<char*>(first.iov_base) + sent;
    first.iov_len -= sent;
    bytes -= sent;
    if (first.iov_len == 0) ++next_;
  }
  if (!is_empty()) return;
  pieces_.clear();
  next_ = 0;
  bytes_ = 0;
  owners_.clear();
  if (blocks_.empty()) return;
  blocks_.resize(1);
  free_ = blocks_.front().get();
  room_ = block_bytes;
}

}  // namespace alloy::net::http2
