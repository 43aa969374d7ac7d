// Limits the series that all components together add to the program's own /metrics. A page that
// doesn't fit into the memory limit isn't served at all, and then nothing tells of the overload.
#pragma once

#include <atomic>
#include <cstdint>

namespace alloy {

// This is a thread-safe service.
class OwnPageRoom {
 public:
  // A `memory_limit` of 0 means no limit.
  explicit OwnPageRoom(uint64_t memory_limit)
      : bytes_max_(memory_limit == 0 ? UINT64_MAX : memory_limit / 2) {}

  // `bytes` include what a scrape needs for the series.
  [[nodiscard]] bool take(uint64_t bytes) {
    if ((taken_bytes_ += bytes) <= bytes_max_) return true;
    give_back(bytes);
    return false;
  }
  void give_back(uint64_t bytes) { taken_bytes_ -= bytes; }

 private:
  const uint64_t bytes_max_;
  std::atomic<uint64_t> taken_bytes_ = 0;
};

}  // namespace alloy
