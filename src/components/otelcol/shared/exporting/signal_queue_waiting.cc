// Senders that wait for room in a queue (block_on_overflow).
#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {

// Accepts waiting requests in order. The caller must hold the lock.
void SignalQueue::admit_waiting() {
  while (!waiting_.empty()) {
    Waiting& first = waiting_.front();
    if (!has_room(size_of(first.items, first.encoded.size()))) return;
    waiting_bytes_ -= first.encoded.size();
    append(first.encoded, first.items, first.client, std::move(first.delivery));
    waiting_.pop_front();
  }
}

// Called when the queue ends. Whoever holds a delivery keeps the telemetry and sends it again; the
// rest goes to the disk, even beyond the limit.
void SignalQueue::give_back_waiting() {
  std::deque<Waiting> given_back;  // Let go of without the lock: its senders go on from there.
  const std::lock_guard lock(mutex_);
  waiting_.swap(given_back);
  waiting_bytes_ = 0;
  for (const Waiting& each : given_back) {
    if (each.delivery) {
      each.delivery->fail({.message = "the exporter has stopped", .retry_after = std::nullopt});
    } else if (log_) {
      append(each.encoded, each.items, each.client, nullptr);
    }
  }
}

}  // namespace alloy::otelcol
