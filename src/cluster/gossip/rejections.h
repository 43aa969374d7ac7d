// Counts refused messages by reason.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::cluster {

enum class Rejection : uint8_t {
  malformed,    // The message violates the protocol.
  truncated,    // The message ends too early.
  too_large,    // The message exceeds a size limit.
  checksum,     // The message was damaged in transit.
  label,        // The message belongs to another cluster.
  unexpected,   // The message has the wrong kind or recipient.
  implausible,  // The message is well-formed, but no honest node would send it.
  replayed,     // The message was received before.
  full,         // A table is full, or too many messages arrive at once.
};
inline constexpr size_t rejection_count = 9;

std::string_view name_of(Rejection reason);
// Returns the rejection reason for an error from decoding or unwrapping a message.
Rejection reason_of(const Error& error);

// Thread-safe.
class Rejections {
 public:
  void count(Rejection reason, uint64_t times = 1) { counts_[index(reason)] += times; }
  uint64_t of(Rejection reason) const { return counts_[index(reason)]; }
  uint64_t total() const;
  // Tells whether to log a rejection as well. Each reason is logged at most once per second,
  // because a client can send many invalid messages.
  bool is_worth_a_line(Rejection reason, SteadyTime now);

 private:
  static size_t index(Rejection reason) { return static_cast<size_t>(reason); }

  std::array<std::atomic<uint64_t>, rejection_count> counts_{};
  // The next log time per reason (steady clock).
  std::array<std::atomic<int64_t>, rejection_count> next_line_{};
};

}  // namespace alloy::cluster
