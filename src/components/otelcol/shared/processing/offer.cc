#include "components/otelcol/shared/processing/offer.h"

#include <atomic>
#include <chrono>
#include <utility>

#include "base/mutex.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {
namespace {

// The work on each thread may take this fraction of the memory limit without a turn.
constexpr uint64_t limit_fraction = 32;
// The thread that has the turn may need a lock that a waiting one holds. So the others go on
// without a turn if nobody has finished one for this long.
constexpr std::chrono::seconds turn_timeout{2};

struct GrowthTurn {
  Mutex mutex;
  ConditionVariable ended;
  bool is_taken GUARDED_BY(mutex) = false;
};

// Threads of the pool may still be at work while the program exits, so it is never destroyed.
GrowthTurn& growth_turn() {
  static GrowthTurn* const turn = new GrowthTurn;
  return *turn;
}

constinit std::atomic<uint64_t> limit_of_process = 0;
constinit thread_local Offer* innermost_offer = nullptr;

}  // namespace

Offer::Offer(Terms terms) : terms_(terms), outer_(std::exchange(innermost_offer, this)) {
  has_waited_ = outer_ != nullptr && outer_->has_waited_;
}

Offer::~Offer() {
  innermost_offer = outer_;
  if (!has_turn_) return;
  GrowthTurn& turn = growth_turn();
  const MutexLock lock(turn.mutex);
  turn.is_taken = false;
  turn.ended.notify_all();
}

Offer::Terms Offer::terms() {
  return innermost_offer == nullptr ? Terms() : innermost_offer->terms_;
}

void Offer::set_memory_limit(uint64_t bytes) { limit_of_process = bytes; }

size_t Offer::bytes_without_turn() {
  const uint64_t limit = limit_of_process.load(std::memory_order_relaxed);
  if (limit == 0 || innermost_offer == nullptr || innermost_offer->has_waited_) return SIZE_MAX;
  return limit / limit_fraction + terms().batch_bytes * otlp::RequestBudget::growth_max;
}

void Offer::wait_for_turn() {
  if (innermost_offer == nullptr || std::exchange(innermost_offer->has_waited_, true)) return;
  GrowthTurn& turn = growth_turn();
  const MutexLock lock(turn.mutex);
  while (turn.is_taken)
    if (!turn.ended.wait_until(turn.mutex, std::chrono::steady_clock::now() + turn_timeout)) return;
  turn.is_taken = innermost_offer->has_turn_ = true;
}

}  // namespace alloy::otelcol
