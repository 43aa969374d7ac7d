#include "runtime/load_budget.h"

#include <algorithm>

namespace alloy::runtime {

void LoadBudget::begin_load() {
  const MutexLock lock(mutex_);
  kept_bytes_ = 0;
}

void LoadBudget::end_load() {
  const MutexLock lock(mutex_);
  kept_bytes_.reset();
}

LoadBudget::Share LoadBudget::share_for_block(uint64_t input_bytes, StopToken stop) const {
  // An input of this size is allowed 16 MiB.
  constexpr uint64_t own_input_bytes = 512 << 10;
  const EvaluationLimits limits;
  Share share{.budget = std::make_shared<EvaluationBudget>(limits, std::move(stop))};
  share.budget->allow_for_input(own_input_bytes + input_bytes);
  const MutexLock lock(mutex_);
  share.bytes_of_others = std::min(kept_bytes_.value_or(0), limits.bytes);
  share.budget->take_bytes(share.bytes_of_others);
  return share;
}

void LoadBudget::keep(const Share& share) {
  const uint64_t all = share.budget->bytes_beyond_input();
  const MutexLock lock(mutex_);
  if (kept_bytes_ && all > share.bytes_of_others) *kept_bytes_ += all - share.bytes_of_others;
}

}  // namespace alloy::runtime
