// A Collector sends a request for each batch, so one sender's bad point costs no other its samples.
// This class gives senders requests of their own for as long as the endpoint keeps up with that.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/clock.h"
#include "queue/log.h"

namespace alloy::prometheus::remote_write {

class SenderTurns {
 public:
  // Returns the number of the sender if its batch may share no request with another's, or else 0.
  uint64_t origin_of(uint64_t sender, const queue::Log& log, SteadyTime now) {
    if (std::exchange(last_sender_, sender) != sender) {
      const SteadyTime earliest = now - turns_at_once * time_per_turn;
      // Refused turns use up time too, so that busy senders keep sharing their requests.
      used_until_ = log.is_drained() ? earliest
                                     : std::clamp(used_until_ + time_per_turn, earliest,
                                                  now + turns_at_once * time_per_turn);
    }
    return used_until_ < now ? sender : 0;
  }

 private:
  static constexpr int turns_at_once = 128;
  // Requests that senders share are sent this often anyway.
  static constexpr Duration time_per_turn = 100ms;

  uint64_t last_sender_ = 0;
  SteadyTime used_until_ = SteadyTime::min();
};

}  // namespace alloy::prometheus::remote_write
