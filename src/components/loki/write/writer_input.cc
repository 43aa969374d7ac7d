#include "components/loki/write/writer_input.h"

#include <algorithm>

namespace alloy::loki::write {

Result<> WriterInput::take(const LogBatch& batch) {
  return with_outboxes([&](const auto& outboxes) -> Result<> {
    if (outboxes.empty()) return fail(name() + " has no queue to write to");
    if (memory_ != nullptr && memory_->is_at_least(MemoryLevel::full)) {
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
