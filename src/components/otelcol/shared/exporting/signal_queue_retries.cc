// The attempts to send a request. Between them, it gives its place to others and waits on disk, so
// that a few requests that the backend never takes don't hold up the rest.
#include <algorithm>

#include "components/otelcol/shared/exporting/queue_record.h"
#include "components/otelcol/shared/exporting/signal_queue.h"
#include "services/stop_either.h"

namespace alloy::otelcol {

// The pause before the next attempt; none: it was the last.
std::optional<Duration> SignalQueue::next_wait(outgoing::Retries& retries, const Refusal& refusal) {
  const std::lock_guard lock(mutex_);
  if (refusal.is_permanent || !settings_->retry.enabled) return std::nullopt;
  outgoing::RetryPolicy policy = settings_->retry.policy();
  // A sender that waits for the backend's response must not wait for the end of an outage.
  if (!settings_->queue.enabled || settings_->queue.wait_for_result) policy.spares_outages = false;
  const auto wait = retries.next({}, policy, options_.clock.steady(), sent_at_);
  if (!wait) return std::nullopt;
  return std::max(*wait, refusal.retry_after.value_or(0s));
}

void SignalQueue::note_sent(size_t items, const LeftOut& left_out) {
  const size_t lost = std::min(items, left_out.items);
  options_.observer.sent(options_.signal, items - lost);
  if (lost > 0) {
    options_.observer.failed(options_.signal, lost, left_out.why);
    options_.logger.error("Exporting failed. Dropping data.",
                          {{"error", left_out.why.message}, {"dropped_items", lost}});
  }
  {
    const std::lock_guard lock(mutex_);
    sent_at_ = options_.clock.steady();
  }
  places_.note_delivery();
}

void SignalQueue::note_lost(size_t items, const LeftOut& left_out, const Refusal& refusal) const {
  // Backends that get a request in parts may have some of them.
  const size_t taken = std::min(left_out.taken_items, items - std::min<size_t>(items, 1));
  if (taken > 0) options_.observer.sent(options_.signal, taken);
  options_.observer.failed(options_.signal, items - taken, refusal);
  options_.logger.error("Exporting failed. Dropping data.",
                        {{"error", refusal.message}, {"dropped_items", items - taken}});
}

// Leaves a request to the next run.
Refusal SignalQueue::keep(Work& work, Refusal refusal) {
  work.stays = true;
  refusal.code = StatusCode::cancelled;
  return refusal;
}

Task<std::optional<Refusal>> SignalQueue::send(Work& work) {
  const StopToken stop = abandon_.get_token();
  const SteadyTime begun_at = options_.clock.steady();
  outgoing::Retries retries(begun_at);
  options_.observer.sending(options_.signal, work.items, work.bytes.size());
  size_t parts_sent = 0;
  LeftOut left_out;
  std::shared_ptr<void> kept;
  std::shared_ptr<RequestSender> sender;
  for (;;) {
    // New arguments count from the next attempt on. Another sender may cut the request otherwise.
    const auto now = settings();
    if (std::exchange(sender, now->sender) != now->sender) {
      parts_sent = 0;
      left_out = {};
      kept = {};
    }
    std::optional<Refusal> refusal = take_up(work);
    if (!refusal) {
      refusal = co_await sender->send({.signal = options_.signal,
                                       .encoded = work.bytes,
                                       .items = work.items,
                                       .client = work.client.get(),
                                       .memory = work.memory,
                                       .parts_sent = &parts_sent,
                                       .left_out = &left_out,
                                       .kept = &kept},
                                      stop);
    }
    if (!refusal && left_out.is_all()) refusal = left_out.why;
    if (!refusal) {
      note_sent(work.items, left_out);
      co_return std::nullopt;
    }
    if (stop.stop_requested()) co_return keep(work, *std::move(refusal));
    const auto wait = next_wait(retries, *refusal);
    if (!wait) {
      note_lost(work.items, left_out, *refusal);
      co_return refusal;
    }
    if (work.is_direct) store_if_direct(work);
    options_.logger.info("Exporting failed. Will retry the request after interval.",
                         {{"error", refusal->message}, {"interval", *wait}});
    {
      const std::lock_guard lock(mutex_);
      // When the program ends, it doesn't wait for a backend that can't be reached.
      if (is_stopping_) {
        is_backend_away_ = true;
        co_return keep(work, *std::move(refusal));
      }
    }
    if (co_await pause(work, *wait, begun_at, stop) == Wake::stopped)
      co_return keep(work, *std::move(refusal));
  }
}

// Tells whether other requests may be sent before this one, which has failed.
bool SignalQueue::lets_others_pass(const Work& work, SteadyTime begun_at) const {
  const std::lock_guard lock(mutex_);
  const SendingQueueArguments& queue = settings_->queue;
  const bool is_in_queue = !work.records.empty() || !work.files.empty();
  // Senders that wait for the result don't wait for long.
  if (!queue.enabled || queue.wait_for_result || !is_in_queue) return false;
  // Who sends one request at a time wants them to arrive in order.
  const Duration patience = settings_->retry.max_elapsed_time;
  return queue.num_consumers > 1 ||
         (patience > 0s && options_.clock.steady() - begun_at > patience);
}

Task<Wake> SignalQueue::pause(Work& work, Duration wait, SteadyTime begun_at, StopToken stop) {
  const SteadyTime until = options_.clock.steady() + wait;
  if (!lets_others_pass(work, begun_at)) co_return co_await options_.clock.sleep_until(until, stop);
  co_await places_.pause(options_.clock, until, stop);
  if (stop.stop_requested()) co_return Wake::stopped;
  if (!put_aside(work)) co_return co_await options_.clock.sleep_until(until, stop);
  StopToken ending;
  {
    const std::lock_guard lock(mutex_);
    ending = ending_;
  }
  work.has_place = false;
  places_.leave();
  const EitherStop either(ending, stop);
  if (co_await options_.clock.sleep_until(until, either.token()) == Wake::stopped)
    co_return Wake::stopped;
  work.has_place = co_await places_.come_back(either.token());
  co_return work.has_place ? Wake::elapsed : Wake::stopped;
}

// Frees the memory of a request: from now on, it is only on disk. False: the disk refuses it.
bool SignalQueue::put_aside(Work& work) {
  std::vector<std::shared_ptr<Held>> records;  // Let go of without the lock.
  std::vector<std::shared_ptr<HeldFile>> files;
  const std::lock_guard lock(mutex_);
  const bool is_stored = work.stored_as != 0;
  if (!is_stored) {
    if (log_->bytes_in_memory() > 0) return false;
    records.push_back(store_begun(work, nullptr));
    if (!log_->has(work.stored_as)) {
      work.stored_as = 0;
      return false;
    }
  }
  reuse_memory(work);
  work.bytes = {};
  if (is_stored) return true;
  // The new record takes the place of what the request was made of, and counts as much: a batch of
  // a hundred requests doesn't make room for others by being stored as one.
  int64_t replaced = 0;
  for (const auto& held : work.records)
    if (held.use_count() == 1 && sizes_.contains(held->sequence))
      replaced += sizes_[held->sequence];
  for (const auto& held : work.files)
    if (held.use_count() == 1) replaced += held->size;
  int64_t& size = sizes_[work.stored_as];
  size_ += std::max(replaced, size) - size;
  size = std::max(replaced, size);
  records.swap(work.records);
  files.swap(work.files);
  return true;
}

// Reads a request again that was put aside. Fails if the disk does.
std::optional<Refusal> SignalQueue::take_up(Work& work) {
  if (work.memory) return std::nullopt;
  const std::lock_guard lock(mutex_);
  auto record = reader_->again(work.stored_as, work.offset);
  if (!record || !*record) {
    return Refusal{.message = record ? "the sending queue has lost the request"
                                     : "can't read the sending queue: " + record.error().message(),
                   .retry_after = std::nullopt,
                   .is_permanent = record.has_value()};
  }
  std::string& payload = (*record)->payload;
  payload.erase(0, payload.size() - decode_queue_record(payload).encoded.size());
  work.offset = (*record)->offset;
  work.memory = std::make_shared<std::string>(std::move(payload));
  work.bytes = *work.memory;
  return std::nullopt;
}

}  // namespace alloy::otelcol
