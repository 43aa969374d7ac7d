// Limits the size of all incomplete incoming messages together, so that a client that never
// completes its requests can't use up the memory.
#pragma once

#include <atomic>
#include <cstddef>

namespace alloy::cluster {

class InboundBudget {
 public:
  InboundBudget(size_t requests_max, size_t bytes_max)
      : requests_max_(requests_max), bytes_max_(bytes_max) {}

  // One request's part of the budget, returned at its end. Only one thread may use it at a time.
  class Share {
   public:
    explicit Share(InboundBudget& budget)
        : budget_(budget), has_place_(budget.requests_++ < budget.requests_max_) {}
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;
    ~Share() {
      budget_.bytes_ -= bytes_;
      --budget_.requests_;
    }

    // Returns false if too many requests are in progress.
    bool has_place() const { return has_place_; }
    // Sets the bytes that this request holds, and returns false if the total is over the limit.
    // Small requests always pass, so that large ones don't keep everything else out.
    bool hold(size_t bytes) {
      bytes = bytes > small_bytes ? bytes : 0;
      const size_t total = budget_.bytes_ += bytes - bytes_;
      bytes_ = bytes;
      return bytes == 0 || total <= budget_.bytes_max_;
    }

   private:
    static constexpr size_t small_bytes = 16 << 10;

    InboundBudget& budget_;
    size_t bytes_ = 0;
    bool has_place_;
  };

 private:
  size_t requests_max_;
  size_t bytes_max_;
  std::atomic<size_t> requests_ = 0;
  std::atomic<size_t> bytes_ = 0;
};

}  // namespace alloy::cluster
