#include "net/http2/heartbeat.h"

namespace alloy::net::http2 {
namespace {

SteadyTime after(SteadyTime time, Duration length) {
  return length > SteadyTime::max() - time ? SteadyTime::max() : time + length;
}

}  // namespace

Heartbeat::Step Heartbeat::look(SteadyTime now) {
  if (now < next()) return Step::none;
  if (is_waiting()) return Step::give_up;
  pinged_ = now;
  return Step::ping;
}

SteadyTime Heartbeat::next() const {
  if (is_waiting()) return after(pinged_, timeout_);
  return interval_ > Duration::zero() ? after(heard_, interval_) : SteadyTime::max();
}

}  // namespace alloy::net::http2
