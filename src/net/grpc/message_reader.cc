#include "net/grpc/message_reader.h"

#include <algorithm>
#include <cstring>

#include <fmt/format.h>

namespace alloy::net::grpc {
namespace {

constexpr size_t ready_max = 64;

}  // namespace

Prefix make_prefix(Packing packing, size_t size) {
  return {static_cast<char>(packing), static_cast<char>(size >> 24 & 0xff),
          static_cast<char>(size >> 16 & 0xff), static_cast<char>(size >> 8 & 0xff),
          static_cast<char>(size & 0xff)};
}

Status MessageReader::begin_message() {
  size_t size = 0;
  for (size_t i = 1; i < prefix_bytes; ++i) size = size << 8 | static_cast<uint8_t>(prefix_[i]);
  if (size > size_max_) {
    return {Code::resource_exhausted,
            fmt::format("grpc: received message larger than max ({} vs. {})", size, size_max_)};
  }
  const auto flag = static_cast<uint8_t>(prefix_[0]);
  if (flag > 1)
    return {Code::internal, fmt::format("grpc: received unexpected payload format {}", flag)};
  message_.packing = flag == 1 ? Packing::compressed : Packing::plain;
  filled_ = 0;
  // The buffer stays untouched, so a size that was only announced takes no physical memory.
  try {
    message_.bytes.resize_and_overwrite(size, [size](char*, size_t) { return size; });
  } catch (const std::bad_alloc&) {
    return {Code::unavailable, "short of memory, try again later"};
  }
  return {};
}

// Stops once `ready_max` messages are waiting; the unread bytes stay in `piece`.
Status MessageReader::read(std::string_view& piece) {
  while (!piece.empty() && ready_.size() < ready_max) {
    if (prefix_size_ < prefix_bytes) {
      const size_t taken = std::min(piece.size(), prefix_bytes - prefix_size_);
      std::copy_n(piece.data(), taken, prefix_.data() + prefix_size_);
      piece.remove_prefix(taken);
      prefix_size_ += taken;
      if (prefix_size_ < prefix_bytes) break;
      if (Status refused = begin_message(); !refused.is_ok()) return refused;
    }
    const size_t taken = std::min(piece.size(), message_.bytes.size() - filled_);
    if (taken > 0) std::memcpy(message_.bytes.data() + filled_, piece.data(), taken);
    filled_ += taken;
    piece.remove_prefix(taken);
    if (filled_ < message_.bytes.size()) break;
    ready_.push_back(std::exchange(message_, {}));
    prefix_size_ = 0;
  }
  return {};
}

Status MessageReader::add(std::string_view piece) {
  if (backlog_.empty()) {
    if (Status refused = read(piece); !refused.is_ok()) return refused;
  }
  backlog_ += piece;
  return {};
}

Message MessageReader::take(Status& broken) {
  Message first = std::move(ready_.front());
  ready_.pop_front();
  if (!ready_.empty() || backlog_.empty()) return first;
  std::string_view rest = std::string_view(backlog_).substr(backlog_begin_);
  broken = read(rest);
  backlog_begin_ = backlog_.size() - rest.size();
  if (rest.empty()) {
    backlog_.clear();
    backlog_begin_ = 0;
  }
  return first;
}

}  // namespace alloy::net::grpc
