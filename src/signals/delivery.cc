// Settling of deliveries.
#include "signals/delivery.h"

#include <algorithm>

namespace alloy {

Refusal Refusal::of(const Error& error) {
  const bool is_permanent = error.kind() == ErrorKind::invalid;
  return {.code = is_permanent ? StatusCode::invalid_argument : StatusCode::unavailable,
          .message = error.message(),
          .is_permanent = is_permanent,
          .is_postponed = error.is_postponed(),
          .refused_items = error.refused_items().value_or(0)};
}

DeliveryPointer Delivery::create(Settled settled) {
  return std::make_shared<Delivery>(std::move(settled));
}

DeliveryPointer Delivery::join(std::vector<DeliveryPointer> deliveries) {
  std::ranges::sort(deliveries);
  const auto repeated = std::ranges::unique(deliveries);
  deliveries.erase(repeated.begin(), repeated.end());
  std::erase(deliveries, nullptr);
  if (deliveries.empty()) return nullptr;
  if (deliveries.size() == 1) return deliveries.front();
  return create([held = std::move(deliveries)](const Settlement& settlement) {
    if (settlement.outcome == Outcome::delivered) return;
    for (const DeliveryPointer& delivery : held) delivery->fail(settlement.refusal);
  });
}

Delivery::~Delivery() {
  if (!settled_) return;
  Settlement settlement;
  if (refusal_) settlement = {.outcome = Outcome::failed, .refusal = *std::move(refusal_)};
  settlement.failed_branches = std::move(failed_branches_);
  settled_(settlement);
}

void Delivery::fail(Refusal refusal) {
  const MutexLock lock(mutex_);
  if (!refusal_ || (refusal_->is_permanent && !refusal.is_permanent)) {
    refusal_ = std::move(refusal);
  }
  failed_.store(true, std::memory_order_relaxed);
}

void Delivery::note_queue(std::shared_ptr<const std::atomic<bool>> is_stalled) {
  const MutexLock lock(whole().mutex_);
  whole().stalled_queues_.push_back(std::move(is_stalled));
}

bool Delivery::has_moving_queue() const {
  const MutexLock lock(whole().mutex_);
  return std::ranges::any_of(whole().stalled_queues_, [](const auto& flag) { return !*flag; });
}

bool Delivery::is_taken_by(const void* fanout, const void* receiver) const {
  if (whole_ != nullptr) return whole_->is_taken_by(fanout, receiver);
  if (!is_partly_taken_.load(std::memory_order_acquire)) return false;
  const MutexLock lock(mutex_);
  return std::ranges::any_of(taken_by_, [&](const auto& taker) {
    return taker.first == fanout && taker.second.get() == receiver;
  });
}

void Delivery::mark_taken_by(const void* fanout, std::shared_ptr<const void> receiver) {
  if (whole_ != nullptr) return whole_->mark_taken_by(fanout, std::move(receiver));
  const MutexLock lock(mutex_);
  taken_by_.emplace_back(fanout, std::move(receiver));
  is_partly_taken_.store(true, std::memory_order_release);
}

void Delivery::follow_branches(std::vector<Branch> failed_before) {
  follows_branches_ = true;
  failed_before_ = std::move(failed_before);
}

// If nothing failed behind a fan-out and the batch comes again, it has changed, or is new.
bool Delivery::skips(Branch branch) const {
  const std::vector<Branch>& failed = whole().failed_before_;
  return std::ranges::find(failed, branch.fanout, &Branch::fanout) != failed.end() &&
         std::ranges::find(failed, branch) == failed.end();
}

DeliveryPointer Delivery::for_branch(DeliveryPointer parent, Branch branch) {
  Delivery* const whole = &parent->whole();
  auto delivery = create([parent = std::move(parent), whole, branch](const Settlement& settlement) {
    if (settlement.outcome == Outcome::delivered) return;
    parent->fail(settlement.refusal);
    if (settlement.refusal.is_permanent) return;
    const MutexLock lock(whole->mutex_);
    whole->failed_branches_.push_back(branch);
  });
  delivery->whole_ = whole;
  return delivery;
}

}  // namespace alloy
