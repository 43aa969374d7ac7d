#include "base/busy_alarm.h"

#include <cstdint>
#include <sys/timerfd.h>
#include <unistd.h>

namespace alloy {

std::unique_ptr<BusyAlarm> BusyAlarm::create() {
  const int timer = ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
  if (timer < 0) return nullptr;
  std::unique_ptr<BusyAlarm> alarm(new BusyAlarm(timer));
  alarm->start();
  return alarm;
}

BusyAlarm::~BusyAlarm() { ::close(timer_); }

void BusyAlarm::start() {
  constexpr timespec each = {.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(period).count()};
  constexpr itimerspec times = {.it_interval = each, .it_value = each};
  ::timerfd_settime(timer_, 0, &times, nullptr);
}

void BusyAlarm::stop() {
  constexpr itimerspec never = {};
  ::timerfd_settime(timer_, 0, &never, nullptr);
}

void BusyAlarm::wait() {
  uint64_t times = 0;
  // It fails if a signal comes.
  [[maybe_unused]] const ssize_t size = ::read(timer_, &times, sizeof times);
}

}  // namespace alloy
