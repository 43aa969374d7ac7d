#include "net/http2/alarm.h"

#include <boost/asio/co_spawn.hpp>

namespace alloy::net::http2 {
namespace asio = boost::asio;

struct Alarm::State {
  AnyExecutor strand;
  Clock& clock;
  std::function<void()> ring;
  SteadyTime when = SteadyTime::max();
  StopSource sleep;
};

Alarm::Alarm(AnyExecutor strand, Clock& clock, std::function<void()> ring)
    : state_(std::make_shared<State>(std::move(strand), clock, std::move(ring))) {}

Alarm::~Alarm() {
  if (state_->ring) stop();
}

void Alarm::set(SteadyTime when) {
  if (when >= state_->when || !state_->ring) return;
  state_->sleep.request_stop();
  state_->sleep = StopSource();
  state_->when = when;
  asio::co_spawn(state_->strand, wait(state_, when, state_->sleep.get_token()),
                 [](const std::exception_ptr&) {});
}

void Alarm::stop() {
  state_->ring = nullptr;
  state_->sleep.request_stop();
}

Task<> Alarm::wait(std::shared_ptr<State> state, SteadyTime when, StopToken stop) {
  const Wake wake = co_await state->clock.sleep_until(when, stop);
  if (wake == Wake::stopped || !state->ring) co_return;
  state->when = SteadyTime::max();
  // The callback is copied, because it may stop the alarm, which destroys the original.
  const auto ring = state->ring;
  ring();
}

}  // namespace alloy::net::http2
