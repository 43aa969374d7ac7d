// Undoes gzip and zstd while a body flows in, straight into where it is wanted.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net {

// Receives a body, with a limit on its size.
class BodySink {
 public:
  // Appends the body to `into`.
  BodySink(std::string& into, size_t size_max) : into_(&into), size_max_(limit(size_max)) {}
  // Passes the body to `receive` piece by piece.
  BodySink(std::function<Result<>(std::string_view)> receive, size_t size_max)
      : receive_(std::move(receive)), size_max_(limit(size_max)) {}

  // Lets a large body fail with Error::postponed() before it takes the program beyond this limit.
  void keep_within(uint64_t memory_limit);

  Result<> write(std::string_view piece);
  // Gives `fill` room for at least `size` bytes; what it says it wrote becomes part of the body.
  Result<> write_with(size_t size, const std::function<size_t(char*, size_t)>& fill);
  uint64_t size() const { return size_; }
  // The number of bytes that the limit still allows.
  uint64_t room() const { return size_max_ - std::min(size_, size_max_); }

 private:
  static size_t limit(size_t size_max) { return size_max == 0 ? SIZE_MAX : size_max; }
  Result<> count(size_t size);
  Result<> make_room(std::string& target, size_t size);

  std::string* into_ = nullptr;
  std::function<Result<>(std::string_view)> receive_;
  std::string scratch_;
  uint64_t size_ = 0;
  uint64_t size_max_;
  uint64_t resident_bytes_max_ = 0;
  uint64_t unchecked_size_max_ = UINT64_MAX;  // Beyond this body size, memory use is checked.
};

class ContentDecoder {
 public:
  virtual ~ContentDecoder() = default;
  virtual Result<> decode(std::string_view piece, BodySink& sink) = 0;
  // Fails when the body ended too early.
  virtual Result<> finish() = 0;
  // Prepares the decoder for the next body.
  virtual void reset() = 0;
};

std::unique_ptr<ContentDecoder> make_gzip_decoder();
std::unique_ptr<ContentDecoder> make_deflate_decoder();
std::unique_ptr<ContentDecoder> make_zstd_decoder();

}  // namespace alloy::net
