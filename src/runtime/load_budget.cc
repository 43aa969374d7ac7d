#include "runtime/load_budget.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/linux/heap.h"
#include "base/memory/memory_limit.h"
#include "base/memory/memory_share.h"

namespace alloy::runtime {
namespace {

// The program itself takes a part of the memory limit, which values can't have.
EvaluationLimits limits_of_load() {
  constexpr uint64_t bytes_min = 64 << 20;
  constexpr uint64_t program_bytes = 16 << 20;
  EvaluationLimits limits;
  const uint64_t share = bytes_of_share({.bytes_max = limits.bytes + program_bytes});
  limits.bytes = std::max(share, bytes_min + program_bytes) - program_bytes;
  return limits;
}

}  // namespace

void LoadBudget::begin_load() {
  const MutexLock lock(mutex_);
  kept_bytes_ = 0;
  resident_bytes_before_ = resident_bytes();
  growth_ = {};
}

void LoadBudget::end_load() {
  const MutexLock lock(mutex_);
  kept_bytes_.reset();
  resident_bytes_before_.reset();
  growth_ = {};
}

bool LoadBudget::is_loading() const {
  const MutexLock lock(mutex_);
  return kept_bytes_.has_value();
}

uint64_t LoadBudget::resident_bytes_before(uint64_t now) const {
  const MutexLock lock(mutex_);
  if (!kept_bytes_ && change_.expired()) return now;
  if (!resident_bytes_before_) resident_bytes_before_ = now;
  return *resident_bytes_before_;
}

LoadBudget::Change LoadBudget::join_change() {
  const MutexLock lock(mutex_);
  Change change = change_.lock();
  // A configuration change is measured only this long, as the heap also grows for other reasons.
  constexpr Duration change_time_max = 1min;
  const SteadyTime now = real_clock().steady();
  if (change != nullptr && now - *std::static_pointer_cast<SteadyTime>(change) < change_time_max)
    return change;
  if (!kept_bytes_) {
    growth_ = {};
    resident_bytes_before_.reset();
  }
  change_ = change = std::make_shared<SteadyTime>(now);
  return change;
}

LoadBudget::Share LoadBudget::share_for_block(uint64_t input_bytes, StopToken stop) const {
  // An input of this size gets a budget of 16 MiB.
  constexpr uint64_t own_input_bytes = 512 << 10;
  constexpr uint64_t own_steps = 2000;
  constexpr uint64_t steps_per_input_byte = 8;
  constexpr uint64_t shared_steps_max = 1'000'000'000;
  const EvaluationLimits limits = limits_of_load();
  auto budget = std::make_unique<EvaluationBudget>(limits, std::move(stop));
  const MutexLock lock(mutex_);
  budget->allow_for_input((growth_.is_too_large ? 0 : own_input_bytes) + input_bytes);
  const uint64_t bytes_of_others =
      growth_.is_too_large ? limits.bytes : std::min(kept_bytes_.value_or(0), limits.bytes);
  budget->take_bytes(bytes_of_others);
  if (*growth_.steps > shared_steps_max) {
    budget->refuse(fmt::format("the evaluation takes more than {} steps for all blocks together",
                               shared_steps_max));
  }
  const uint64_t free_steps = budget->steps() + own_steps + (input_bytes * steps_per_input_byte);
  const auto count_and_delete = [steps = growth_.steps, free_steps](EvaluationBudget* used) {
    *steps += used->steps() - std::min(used->steps(), free_steps);
    delete used;
  };
  return {.budget = {budget.release(), count_and_delete},
          .bytes_of_others = bytes_of_others,
          .input_bytes = input_bytes};
}

void LoadBudget::keep(const Share& share) {
  const uint64_t all = share.budget->bytes_beyond_input();
  const MutexLock lock(mutex_);
  if (kept_bytes_ && all > share.bytes_of_others) *kept_bytes_ += all - share.bytes_of_others;
  constexpr uint64_t bytes_per_input_byte = 32;
  constexpr uint64_t bytes_between_looks = 32 << 20;
  const uint64_t paid = share.bytes_of_others + (share.input_bytes * bytes_per_input_byte);
  growth_.made_bytes += share.budget->bytes() - std::min(share.budget->bytes(), paid);
  // Measuring the heap takes too long to do it for each change.
  if (!growth_.heap_before && growth_.made_bytes > bytes_between_looks)
    growth_.heap_before = heap_bytes_in_use();
  const uint64_t limit = limits_of_load().bytes;
  if (!growth_.heap_before || growth_.made_bytes <= limit) return;
  growth_.made_bytes = limit - bytes_between_looks;
  // The heap is measured because many components keep far less memory than their values took.
  growth_.is_too_large = heap_bytes_in_use() > *growth_.heap_before + limit;
}

}  // namespace alloy::runtime
