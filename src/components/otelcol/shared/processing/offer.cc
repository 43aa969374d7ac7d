#include "components/otelcol/shared/processing/offer.h"

#include <utility>

#include "base/linux/heap.h"
#include "base/memory/memory_limit.h"

namespace alloy::otelcol {
namespace {

constinit thread_local Offer* innermost_offer = nullptr;

}  // namespace

Offer::Offer(Terms terms) : terms_(terms), outer_(std::exchange(innermost_offer, this)) {
  has_waited_ = outer_ != nullptr && outer_->has_waited_;
}

Offer::~Offer() { innermost_offer = outer_; }

Offer::Terms Offer::terms() {
  return innermost_offer == nullptr ? Terms() : innermost_offer->terms_;
}

size_t Offer::working_bytes_max(size_t batch_bytes) {
  return 2 * otlp::RequestBudget::memory_base() + batch_bytes * working_growth_max;
}

size_t Offer::bytes_without_turn() {
  const bool has_turn = innermost_offer != nullptr && innermost_offer->has_waited_;
  return has_turn ? SIZE_MAX : small_work_bytes_max();
}

size_t Offer::small_work_bytes_max() {
  const uint64_t limit = otlp::RequestBudget::memory_limit();
  if (limit == 0 || innermost_offer == nullptr) return SIZE_MAX;
  return limit / MemoryTurn::limit_fraction + terms().batch_bytes * otlp::RequestBudget::growth_max;
}

void Offer::wait_for_turn() {
  if (innermost_offer == nullptr || std::exchange(innermost_offer->has_waited_, true)) return;
  innermost_offer->turn_.emplace(MemoryTurn::exclusive);
  // The allocator keeps freed memory for the thread that did the last large work, so trim the heap.
  if (resident_bytes() > otlp::RequestBudget::memory_limit() / 2) trim_heap();
}

}  // namespace alloy::otelcol
