// Writes bits to a text, as Deflate has them (RFC 1951).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "net/gzip/huffman_code.h"

namespace alloy::net {

// Writes bits to a text, from the lowest one on.
class BitWriter {
 public:
  explicit BitWriter(std::string& out) : out_(&out), next_(out.data() + out.size()) {}

  // Makes room for `bits` more bits, and a few spare bytes.
  void reserve(size_t bits) {
    const auto used = static_cast<size_t>(next_ - out_->data());
    const size_t bytes = used + bits / 8 + 2 * sizeof(uint64_t);
    if (bytes > out_->size()) out_->resize(std::max(bytes, out_->size() * 3 / 2));
    next_ = out_->data() + used;
  }
  // Appends the lowest `count` bits, at most 48.
  void add(uint64_t bits, size_t count) {
    bits_ |= bits << count_;
    count_ += count;
    std::memcpy(next_, &bits_, sizeof bits_);
    next_ += count_ / 8;
    bits_ >>= count_ / 8 * 8;
    count_ %= 8;
  }
  void add(HuffmanCode code) { add(code.bits, code.length); }
  void add_bytes(std::string_view bytes) {
    add(0, (8 - count_) % 8);
    reserve(bytes.size() * 8);
    bytes.copy(next_, bytes.size());
    next_ += bytes.size();
  }
  void finish() {
    add(0, (8 - count_) % 8);
    out_->resize(static_cast<size_t>(next_ - out_->data()));
  }

 private:
  std::string* out_;
  char* next_;  // The write position within `out_`.
  uint64_t bits_ = 0;
  size_t count_ = 0;  // The number of pending bits; below 8 between calls.
};

}  // namespace alloy::net
