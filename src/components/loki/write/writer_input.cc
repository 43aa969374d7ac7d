#include "components/loki/write/writer_input.h"

#include <algorithm>
#include <vector>

#include "base/contains.h"

namespace alloy::loki::write {
namespace {

// The writer keeps streams in memory, but no lines. So taking a batch of few streams frees memory,
// whereas refusing it may leave its source holding the very memory that it waits for.
bool has_many_streams(const LogBatch& batch) {
  constexpr size_t few = 64;
  std::vector<const Series*> streams;
  for (const LogEntry& entry : batch.entries) {
    if (!contains(streams, entry.labels)) streams.push_back(entry.labels);
    if (streams.size() > few) return true;
  }
  return false;
}

}  // namespace

// Sources may also hold all memory in batches of many streams, so one batch is accepted after each
// second of refusals.
bool WriterInput::waits_for_memory(const LogBatch& batch) {
  constexpr SteadyTime never = SteadyTime::max();
  if (memory_ == nullptr || !memory_->is_at_least(MemoryLevel::full)) {
    if (refusing_since_.load() != never) refusing_since_ = never;
    return false;
  }
  if (!has_many_streams(batch)) return false;
  const SteadyTime now = clock_.steady();
  SteadyTime since = never;
  return refusing_since_.compare_exchange_strong(since, now) || now - since < 1s ||
         !refusing_since_.compare_exchange_strong(since, never);
}

Result<> WriterInput::take(const LogBatch& batch) {
  return with_recipients([&](const auto& outboxes) -> Result<> {
    if (outboxes.empty()) return fail(name() + " has no queue to write to");
    if (waits_for_memory(batch)) {
      metrics_
          .counter("alloy_log_batches_refused_total",
                   "Batches that their sources have to hold back and hand on again.",
                   {{"reason", "memory"}})
          .add();
      return fail(name() + " waits for memory", ErrorKind::full);
    }
    const Admit wanted = batch.delivery ? batch.delivery->admit() : Admit::within_size;
    const auto drops = [](const auto& outbox) { return !outbox->settings().drops_for.empty(); };
    const bool is_full = std::ranges::all_of(
        outboxes, [&](const auto& outbox) { return !drops(outbox) && outbox->is_full(wanted); });
    if (is_full) return fail("the queue of " + name() + " is full", ErrorKind::full);
    using enum outgoing::DurableQueue::Source;
    TRY(admit(batch, std::ranges::all_of(outboxes, drops) ? cannot_wait : can_wait));
    for (const auto& outbox : outboxes) outbox->receive(batch);
    received_.add(static_cast<double>(batch.entries.size()));
    return {};
  });
}

}  // namespace alloy::loki::write
