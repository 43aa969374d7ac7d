#include "components/shared/file_tail/decoding/unpacking_turns.h"

namespace alloy::file_tail {

bool UnpackingTurns::take(const void* reader, const std::string& path, SteadyTime now,
                          std::function<void()> wake) {
  const MutexLock lock(mutex_);
  const bool has_turn = renewed_at_.contains(reader);
  std::erase_if(renewed_at_, [&](const auto& turn) { return now - turn.second > renewal_timeout; });
  if (!has_turn && renewed_at_.size() >= turns_max) {
    waiting_[{path, reader}] = std::move(wake);
    return false;
  }
  waiting_.erase({path, reader});
  renewed_at_[reader] = now;
  return true;
}

void UnpackingTurns::give_back(const void* reader, const std::string& path) {
  MutexLock lock(mutex_);
  waiting_.erase({path, reader});
  renewed_at_.erase(reader);
  if (waiting_.empty() || renewed_at_.size() >= turns_max) return;
  const auto next = waiting_.extract(waiting_.begin());
  lock.unlock();
  next.mapped()();
}

}  // namespace alloy::file_tail
