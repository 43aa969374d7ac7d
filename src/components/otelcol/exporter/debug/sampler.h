// Lets through, of messages that are alike, the first ones of each second and then every so many.
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::otelcol::exporter_debug {

// The class is thread-safe.
class Sampler {
 public:
  // If `thereafter` is 0, only the first `initial` messages pass.
  Sampler(int64_t initial, int64_t thereafter) : initial_(initial), thereafter_(thereafter) {}

  bool lets_through(std::string_view message, SteadyTime now) {
    const MutexLock lock(mutex_);
    if (seen_.size() >= messages_max) {
      std::erase_if(seen_, [now](const auto& entry) { return entry.second.until <= now; });
      // Nobody reads this many different messages per second, so counting starts again.
      if (seen_.size() >= messages_max) seen_.clear();
    }
    Seen& seen = seen_[std::hash<std::string_view>()(message)];
    if (seen.until <= now) seen = {.until = now + 1s, .count = 0};
    ++seen.count;
    if (seen.count <= initial_) return true;
    return thereafter_ > 0 && (seen.count - initial_) % thereafter_ == 0;
  }

 private:
  static constexpr size_t messages_max = 4096;
  struct Seen {
    SteadyTime until = SteadyTime::min();
    int64_t count = 0;
  };

  const int64_t initial_;
  const int64_t thereafter_;
  Mutex mutex_;
  std::unordered_map<size_t, Seen> seen_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::exporter_debug
