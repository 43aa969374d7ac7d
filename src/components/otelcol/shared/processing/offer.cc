#include "components/otelcol/shared/processing/offer.h"

#include <atomic>
#include <utility>

#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {
namespace {

constinit std::atomic<uint64_t> limit_of_process = 0;
constinit thread_local Offer* innermost_offer = nullptr;

}  // namespace

Offer::Offer(Terms terms) : terms_(terms), outer_(std::exchange(innermost_offer, this)) {
  has_waited_ = outer_ != nullptr && outer_->has_waited_;
}

Offer::~Offer() { innermost_offer = outer_; }

Offer::Terms Offer::terms() {
  return innermost_offer == nullptr ? Terms() : innermost_offer->terms_;
}

void Offer::set_memory_limit(uint64_t bytes) { limit_of_process = bytes; }

size_t Offer::bytes_without_turn() {
  const uint64_t limit = limit_of_process.load(std::memory_order_relaxed);
  if (limit == 0 || innermost_offer == nullptr || innermost_offer->has_waited_) return SIZE_MAX;
  return limit / MemoryTurn::limit_fraction + terms().batch_bytes * otlp::RequestBudget::growth_max;
}

void Offer::wait_for_turn() {
  if (innermost_offer == nullptr || std::exchange(innermost_offer->has_waited_, true)) return;
  innermost_offer->turn_.emplace(MemoryTurn::exclusive);
}

}  // namespace alloy::otelcol
