// Decides when to check whether a silent peer is still alive. This class knows neither sockets nor
// timers: it gets the time and returns what to do and when to ask again.
#pragma once

#include "base/clock.h"

namespace alloy::net::http2 {

// Pings a peer that has been silent for `interval`; gives up if it stays so for `timeout`.
class Heartbeat {
 public:
  enum class Step : uint8_t { none, ping, give_up };

  // With the interval zero it never decides to ping.
  Heartbeat(Duration interval, Duration timeout) : interval_(interval), timeout_(timeout) {}

  // Notes that data has arrived from the peer.
  void heard(SteadyTime now) {
    heard_ = now;
    pinged_ = SteadyTime::max();
  }
  Step look(SteadyTime now);
  SteadyTime next() const;
  void set_interval(Duration interval) { interval_ = interval; }
  // Notes a ping that was sent before it was due.
  void pinged(SteadyTime now) { pinged_ = now; }
  bool is_waiting() const { return pinged_ != SteadyTime::max(); }

 private:
  Duration interval_;
  Duration timeout_;
  SteadyTime heard_{};
  SteadyTime pinged_ = SteadyTime::max();  // max() while no ping is outstanding.
};

}  // namespace alloy::net::http2
