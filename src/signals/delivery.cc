// Settles deliveries, which tell a source whether its batch has been stored.
#include "signals/delivery.h"

#include <algorithm>
#include <array>
#include <bit>
#include <string_view>

#include "base/contains.h"
#include "base/formats/url_credentials.h"
#include "base/memory/memory_claim.h"

namespace alloy {
namespace {

constinit thread_local const Delivery::Fork* innermost_fork = nullptr;

}  // namespace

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
  failed_.store(true, std::memory_order_relaxed);
  if (refusal_ && (!refusal_->is_permanent || refusal.is_permanent)) return;
  refusal_ = std::move(refusal);
  // Sources repeat the message to their clients, who must not learn the keys in a backend's URL.
  refusal_->message = hide_url_secrets(std::move(refusal_->message));
}

void Delivery::note_queue(std::shared_ptr<const std::atomic<bool>> is_stalled) {
  const MutexLock lock(whole().mutex_);
  auto& queues = whole().stalled_queues_;
  if (!contains(queues, is_stalled)) queues.push_back(std::move(is_stalled));
}

bool Delivery::has_moving_queue() const {
  const MutexLock lock(whole().mutex_);
  return std::ranges::any_of(whole().stalled_queues_, [](const auto& flag) { return !*flag; });
}

void Delivery::learn_admission(const Delivery& other) {
  if (other.admit() == Admit::beyond_size && admit() == Admit::within_size)
    set_admit(Admit::beyond_size);
  MutexLock other_lock(other.whole().mutex_);
  const auto queues = other.whole().stalled_queues_;
  other_lock.unlock();
  for (const auto& queue : queues) note_queue(queue);
}

Delivery::Fork::Fork(const Delivery* delivery, const void* fanout, size_t output)
    : Fork(output == 0 ? nullptr : delivery, 0) {
  // Every fan-out runs this, so it is where a refused memory claim stops the batch from going on.
  MemoryClaim::hand_over();
  if (whole_ == nullptr) return;
  const std::array<uint64_t, 3> step = {delivery->way_from(outer_), std::bit_cast<uint64_t>(fanout),
                                        output};
  const auto bytes = std::bit_cast<std::array<char, sizeof step>>(step);
  way_ = std::hash<std::string_view>()(std::string_view(bytes));
}

Delivery::Fork::Fork(const Delivery* delivery, uint64_t way)
    : outer_(std::exchange(innermost_fork, this)),
      whole_(delivery != nullptr ? &delivery->whole() : nullptr),
      way_(way) {}

Delivery::Fork::~Fork() { innermost_fork = outer_; }

uint64_t Delivery::way() const { return way_from(innermost_fork); }

uint64_t Delivery::way_before_fork() const {
  return way_from(innermost_fork != nullptr ? innermost_fork->outer_ : nullptr);
}

// Ignores the fan-outs of other deliveries, since a queue resends its batch from another call.
uint64_t Delivery::way_from(const Fork* fork) const {
  while (fork != nullptr && fork->whole_ != &whole()) fork = fork->outer_;
  return fork != nullptr ? fork->way_ : 0;
}

bool Delivery::is_taken_by(const void* fanout, const void* receiver) const {
  if (whole_ != nullptr) return whole_->is_taken_by(fanout, receiver);
  if (!is_partly_taken_.load(std::memory_order_acquire)) return false;
  const MutexLock lock(mutex_);
  return std::ranges::any_of(taken_by_, [&](const Taker& taker) {
    return taker.fanout == fanout && taker.receiver.get() == receiver && taker.way == way();
  });
}

void Delivery::mark_taken_by(const void* fanout, std::shared_ptr<const void> receiver) {
  if (whole_ != nullptr) return whole_->mark_taken_by(fanout, std::move(receiver));
  const MutexLock lock(mutex_);
  taken_by_.push_back({way(), fanout, std::move(receiver)});
  is_partly_taken_.store(true, std::memory_order_release);
}

void Delivery::forget_takers(const void* fanout) {
  if (whole_ != nullptr) return whole_->forget_takers(fanout);
  if (!is_partly_taken_.load(std::memory_order_acquire)) return;
  const MutexLock lock(mutex_);
  std::erase_if(taken_by_,
                [&](const Taker& taker) { return taker.fanout == fanout && taker.way == way(); });
}

void Delivery::follow_branches(std::vector<Branch> failed_before) {
  follows_branches_ = true;
  failed_before_ = std::move(failed_before);
}

// If no output of this fan-out failed, a batch that comes again has changed or is new.
bool Delivery::skips(Branch branch) const {
  const std::vector<Branch>& failed = whole().failed_before_;
  const auto is_beside = [&](const Branch& other) {
    return other.fanout == branch.fanout && other.way == branch.way;
  };
  return std::ranges::any_of(failed, is_beside) && !contains(failed, branch);
}

DeliveryPointer Delivery::watch(DeliveryPointer parent, std::move_only_function<void()> failed) {
  Delivery* const whole = &parent->whole();
  auto delivery = create([parent = std::move(parent),
                          failed = std::move(failed)](const Settlement& settlement) mutable {
    if (settlement.outcome == Outcome::delivered) return;
    parent->fail(settlement.refusal);
    if (!settlement.refusal.is_permanent) failed();
  });
  delivery->whole_ = whole;
  return delivery;
}

DeliveryPointer Delivery::for_branch(DeliveryPointer parent, Branch branch) {
  Delivery* const whole = &parent->whole();
  return watch(std::move(parent), [whole, branch] {
    const MutexLock lock(whole->mutex_);
    whole->failed_branches_.push_back(branch);
  });
}

}  // namespace alloy
