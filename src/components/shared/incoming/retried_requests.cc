#include "components/shared/incoming/retried_requests.h"

namespace alloy::incoming {

std::shared_ptr<void> RetriedRequests::take(uint64_t key) {
  Requests forgotten;
  const MutexLock lock(mutex_);
  forget_old(forgotten);
  const auto known = numbers_by_key_.find(key);
  if (known == numbers_by_key_.end()) return nullptr;
  const auto request = requests_.find(known->second);
  std::shared_ptr<void> state = std::move(request->second.state);
  forget(request, forgotten);
  return state;
}

void RetriedRequests::keep(uint64_t key, std::shared_ptr<void> state, size_t bytes) {
  Requests forgotten;
  const MutexLock lock(mutex_);
  if (const auto known = numbers_by_key_.find(key); known != numbers_by_key_.end())
    forget(requests_.find(known->second), forgotten);
  numbers_by_key_.emplace(key, ++last_number_);
  requests_.emplace(last_number_, Request{key, std::move(state), bytes, real_clock().steady()});
  bytes_ += bytes;
  is_empty_ = false;
  forget_old(forgotten);
}

void RetriedRequests::forget_abandoned() {
  constexpr Duration retry_pause_max = 1min;
  Requests forgotten;
  const MutexLock lock(mutex_);
  forget_old(forgotten, retry_pause_max);
}

void RetriedRequests::forget(Requests::iterator request, Requests& forgotten) {
  numbers_by_key_.erase(request->second.key);
  bytes_ -= request->second.bytes;
  forgotten.insert(requests_.extract(request));
  is_empty_ = requests_.empty();
}

void RetriedRequests::forget_old(Requests& forgotten, Duration age_max) {
  constexpr size_t bytes_max = 16 << 20;
  const SteadyTime now = real_clock().steady();
  while (!requests_.empty()) {
    const bool are_too_many =
        requests_.size() > requests_max || (bytes_ > bytes_max && requests_.size() > 1);
    if (!are_too_many && now - requests_.begin()->second.kept_at < age_max) break;
    forget(requests_.begin(), forgotten);
  }
}

}  // namespace alloy::incoming
