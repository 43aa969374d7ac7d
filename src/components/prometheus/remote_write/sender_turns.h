// A Collector sends one request per batch, so one sender's bad point never costs another sender its
// samples. This class gives each sender its own requests, as long as the endpoint keeps up.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/clock.h"
#include "queue/log.h"

namespace alloy::prometheus::remote_write {

class SenderTurns {
 public:
  // Returns `sender` if its batch must not share a request with other senders, or else 0.
  uint64_t origin_of(uint64_t sender, const queue::Log& log, SteadyTime now) {
    if (std::exchange(last_sender_, sender) != sender) {
      const SteadyTime earliest = now - turns_at_once * time_per_turn;
      // A sender that is denied a request of its own uses up time too, so busy senders keep
      // sharing.
      used_until_ = log.is_drained() ? earliest
                                     : std::clamp(used_until_ + time_per_turn, earliest,
                                                  now + turns_at_once * time_per_turn);
    }
    return used_until_ < now ? sender : 0;
  }

 private:
  static constexpr int turns_at_once = 128;
  // Requests that mix several senders' data are sent this often anyway.
  static constexpr Duration time_per_turn = 100ms;

  uint64_t last_sender_ = 0;
  SteadyTime used_until_ = SteadyTime::min();
};

}  // namespace alloy::prometheus::remote_write
