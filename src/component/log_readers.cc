#include "component/log_readers.h"

#include <thread>

namespace alloy {

// Blocking is safe: a batch is a plain call on another thread, which never needs this thread.
std::shared_ptr<void> LogReaders::pause() {
  const SteadyTime now = real_clock().steady();
  paused_at_ = now;
  ++pauses_;
  while (passing_ > 0 && real_clock().steady() - now < 5s) std::this_thread::sleep_for(100us);
  return {this, [](LogReaders* self) { --self->pauses_; }};
}

bool LogReaders::is_paused() const {
  return pauses_ > 0 && real_clock().steady() - paused_at_.load() < 10s;
}

std::shared_ptr<void> LogReaders::before_loads(std::function<bool()> listener) {
  MutexLock lock(mutex_);
  const uint64_t number = ++last_number_;
  listeners_.emplace(number, std::move(listener));
  lock.unlock();
  return {this, [number](LogReaders* self) {
            const MutexLock erasing(self->mutex_);
            self->listeners_.erase(number);
          }};
}

bool LogReaders::announce_load() {
  const MutexLock lock(mutex_);
  bool have_caught_up = true;
  for (const auto& [number, listener] : listeners_) have_caught_up &= listener();
  return have_caught_up;
}

Task<> LogReaders::await_last_load(LogReaders* readers, StopToken stop) {
  if (readers == nullptr) co_return;
  const SteadyTime end = real_clock().steady() + 10s;
  while (!readers->announce_load() && real_clock().steady() < end && !stop.stop_requested())
    co_await sleep_for(10ms, stop);
}

}  // namespace alloy
