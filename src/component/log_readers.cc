#include "component/log_readers.h"

#include <thread>

namespace alloy {

// A batch is a plain call on another thread, so this never waits for work that needs this one.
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

std::shared_ptr<void> LogReaders::before_loads(std::function<void()> listener) {
  MutexLock lock(mutex_);
  const uint64_t number = ++last_number_;
  listeners_.emplace(number, std::move(listener));
  lock.unlock();
  return {this, [number](LogReaders* self) {
            const MutexLock erasing(self->mutex_);
            self->listeners_.erase(number);
          }};
}

void LogReaders::announce_load() {
  const MutexLock lock(mutex_);
  for (const auto& [number, listener] : listeners_) listener();
}

}  // namespace alloy
