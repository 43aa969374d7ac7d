#include "components/shared/file_tail/decoding/unpacking_turns.h"

#include <algorithm>
#include <utility>

namespace alloy::file_tail {

bool UnpackingTurns::take(const void* reader, const std::string& path, SteadyTime now,
                          std::function<void()> wake) {
  const MutexLock lock(mutex_);
  if (!renewed_at_.contains(reader) && !has_free_turn(now)) {
    waiting_[{path, reader}] = std::move(wake);
    return false;
  }
  waiting_.erase({path, reader});
  renewed_at_[reader] = now;
  return true;
}

void UnpackingTurns::give_back(const void* reader, const std::string& path, SteadyTime now) {
  MutexLock lock(mutex_);
  waiting_.erase({path, reader});
  renewed_at_.erase(reader);
  if (waiting_.empty() || !has_free_turn(now)) return;
  const auto next = waiting_.extract(waiting_.begin());
  lock.unlock();
  next.mapped()();
}

bool UnpackingTurns::has_free_turn(SteadyTime now) const {
  const auto is_active = [&](const auto& turn) { return now - turn.second <= renewal_timeout; };
  return std::cmp_less(std::ranges::count_if(renewed_at_, is_active), turns_max);
}

}  // namespace alloy::file_tail
