#include "signals/otlp/request_budget.h"

#include <atomic>

#include <fmt/format.h>

#include "base/memory/memory_claim.h"

namespace alloy::otlp {
namespace {

constexpr std::string_view too_large = "the request is too large to process";

constinit std::atomic<uint64_t> limit_of_process = 0;

}  // namespace

void RequestBudget::set_memory_limit(uint64_t bytes) { limit_of_process = bytes; }

uint64_t RequestBudget::memory_limit() { return limit_of_process.load(std::memory_order_relaxed); }

// Processing a request holds about two copies of its result, and requests run in parallel.
size_t RequestBudget::memory_base() {
  const uint64_t limit = memory_limit();
  return limit == 0 ? bytes_base : std::clamp<size_t>(limit / 4, memory_base_min, bytes_base);
}

// An input that is large compared to the memory limit must still be able to pass unchanged.
size_t RequestBudget::memory_for_size(size_t input_bytes, size_t growth) {
  const uint64_t limit = memory_limit();
  const size_t usual = input_bytes * growth;
  return limit == 0 ? usual : std::min<size_t>(usual, std::max<size_t>(limit / 4, 2 * input_bytes));
}

bool RequestBudget::lacks_memory() { return MemoryClaim::must_give_up(); }

Result<> RequestBudget::check() const {
  TRY(MemoryClaim::check());
  if (!is_exceeded()) return {};
  const size_t bytes_max = memory_ > memory_max_ ? memory_max_ : bytes_max_;
  return std::unexpected(Error::too_large(
      items_ > items_max_
          ? fmt::format("{}: it has more than {} items", too_large, items_max_)
          : fmt::format("{}: it would become more than {} MiB", too_large, bytes_max >> 20)));
}

}  // namespace alloy::otlp
