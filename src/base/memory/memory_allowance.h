// A number of bytes that many requests share, so that their sum has a limit.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace alloy {

class MemoryAllowance {
 public:
  explicit MemoryAllowance(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // The bytes that one request holds. They must be released before the allowance is destroyed.
  class Share {
   public:
    Share() = default;
    ~Share() { release(); }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Resizes the share to `bytes` of the allowance. Returns false and empties the share if the
    // allowance has too few bytes left.
    bool resize(MemoryAllowance& allowance, uint64_t bytes) {
      if (allowance_ != &allowance) release();
      allowance_ = &allowance;
      const uint64_t before = std::exchange(bytes_, bytes);
      if (bytes == before) return true;
      // The unsigned difference wraps around if the share shrinks, so the sum stays correct.
      const uint64_t all = allowance.used_bytes_ += bytes - before;
      if (bytes < before || all <= allowance.bytes_max_) return true;
      release();
      return false;
    }
    void release() {
      if (bytes_ > 0) allowance_->used_bytes_ -= std::exchange(bytes_, 0);
    }

   private:
    MemoryAllowance* allowance_ = nullptr;
    uint64_t bytes_ = 0;
  };

 private:
  const uint64_t bytes_max_;
  std::atomic<uint64_t> used_bytes_ = 0;
};

}  // namespace alloy
