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
    bool is_half = false;        // The batch is half of one that was offered before.
    bool may_be_halved = false;  // If the batch is too large, it comes again in halves.
    // This points to the batch if nobody else needs its bytes. A processor then frees them once it
    // has made its own batch, so that a chain of processors doesn't hold one copy each.
    otlp::Batch* spare = nullptr;
  };
  explicit Offer(Terms terms);
  ~Offer();
  Offer(const Offer&) = delete;
  Offer& operator=(const Offer&) = delete;

  // Returns the terms of the batch that this thread is passing on, or the defaults if there is
  // none.
  static Terms terms();

  // Returns how much memory processing the batch may use before it must queue up in
  // wait_for_turn(). Without a memory limit, it never has to.
  static size_t bytes_without_turn();
  // Returns how much memory work may take before it counts as large and has to wait for other work.
  static size_t small_work_bytes_max();
  // Waits for the exclusive right to do large work. It is held until the Offer ends, so it also
  // covers the next components' work.
  static void wait_for_turn();

 private:
  const Terms terms_;
  Offer* const outer_;
  bool has_waited_ = false;
  std::optional<MemoryTurn> turn_;
};

// Encodes telemetry into the empty `out`; large data first waits for its turn at memory-heavy work.
// If `out` is longer than `bytes_max` afterwards, it may be incomplete.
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
