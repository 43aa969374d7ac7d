#include "runtime/load_budget.h"

#include <algorithm>

#include "base/linux/heap.h"

namespace alloy::runtime {

void LoadBudget::begin_load() {
  const MutexLock lock(mutex_);
  kept_bytes_ = own_bytes_ = 0;
  heap_before_ = heap_bytes_in_use();
}

void LoadBudget::end_load() {
  const MutexLock lock(mutex_);
  kept_bytes_.reset();
  has_own_room_ = true;
}

LoadBudget::Share LoadBudget::share_for_block(uint64_t input_bytes, StopToken stop) const {
  // An input of this size is allowed 16 MiB.
  constexpr uint64_t own_input_bytes = 512 << 10;
  const EvaluationLimits limits;
  Share share{.budget = std::make_shared<EvaluationBudget>(limits, std::move(stop)),
              .input_bytes = input_bytes};
  const MutexLock lock(mutex_);
  share.budget->allow_for_input((has_own_room_ ? own_input_bytes : 0) + input_bytes);
  share.bytes_of_others = std::min(kept_bytes_.value_or(0), limits.bytes);
  share.budget->take_bytes(share.bytes_of_others);
  return share;
}

void LoadBudget::keep(const Share& share) {
  const uint64_t all = share.budget->bytes_beyond_input();
  const MutexLock lock(mutex_);
  if (!kept_bytes_) return;
  if (all > share.bytes_of_others) *kept_bytes_ += all - share.bytes_of_others;
  constexpr uint64_t bytes_per_input_byte = 32;
  constexpr uint64_t bytes_between_looks = 32 << 20;
  const uint64_t paid = share.bytes_of_others + (share.input_bytes * bytes_per_input_byte);
  own_bytes_ += share.budget->bytes() - std::min(share.budget->bytes(), paid);
  const uint64_t limit = EvaluationLimits().bytes;
  if (own_bytes_ <= limit) return;
  own_bytes_ = limit - bytes_between_looks;
  // Many components keep far less than their values, so only the heap can tell.
  if (heap_bytes_in_use() <= heap_before_ + limit) return;
  has_own_room_ = false;
  kept_bytes_ = limit;
}

}  // namespace alloy::runtime
