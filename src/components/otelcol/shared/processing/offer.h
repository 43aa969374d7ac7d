// Describes the call in which a component is offered a batch, for the code that runs inside it.
//
// Memory for a request is reserved by its size. Work that needs far more memory takes turns, so
// that requests which fit one by one also fit when they come together.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/memory/memory_turn.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

// An offer is thread-local, so it must not live across a co_await. The innermost one counts.
class Offer {
 public:
  // Decoded items are several times as large as encoded ones, and what a statement replaces stays
  // in the scratch memory. So the work on a batch may take more than its result.
  static constexpr size_t working_growth_max = 32;

  // Returns the scratch memory that a visit of a whole batch may take.
  static size_t working_bytes_max(size_t batch_bytes);

  struct Terms {
    size_t batch_bytes = 0;
    bool is_half = false;        // The component has been offered the whole batch before.
    bool may_be_halved = false;  // If the batch is too large, it comes again in halves.
    // This points to the batch if nobody else needs its bytes. A processor then frees them once it
    // has made its own batch, so that a row of processors doesn't hold a copy for each.
    otlp::Batch* spare = nullptr;
  };
  explicit Offer(Terms terms);
  ~Offer();
  Offer(const Offer&) = delete;
  Offer& operator=(const Offer&) = delete;

  // Returns the default terms outside of an offer.
  static Terms terms();

  // Returns the memory that the work on the batch may take before it has to wait_for_turn().
  // Without a memory limit, no work takes turns.
  static size_t bytes_without_turn();
  // Like bytes_without_turn(), but regardless of whether the offer already has its turn.
  static size_t small_work_bytes_max();
  // The turn lasts until the offer ends, so it also covers the work of the next components.
  static void wait_for_turn();

 private:
  const Terms terms_;
  Offer* const outer_;
  bool has_waited_ = false;
  std::optional<MemoryTurn> turn_;
};

// Encodes telemetry into the empty `out`, and waits for the turn if it is large. If `out` is longer
// than `bytes_max` afterwards, it may be incomplete.
void encode_in_turn(const auto& telemetry, std::string& out, size_t bytes_max) {
  const size_t small_max = std::min(Offer::small_work_bytes_max(), bytes_max);
  telemetry.append_to(out, small_max);
  if (out.size() <= small_max || small_max == bytes_max) return;
  std::string().swap(out);
  Offer::wait_for_turn();
  // A growing string briefly exists twice, whereas reserved but unwritten pages take no memory.
  const size_t expected_max = std::min<uint64_t>(bytes_max, otlp::RequestBudget::memory_limit());
  out.reserve(expected_max + expected_max / 8);
  telemetry.append_to(out, bytes_max);
}

}  // namespace alloy::otelcol
