// Requests that are sent without having been in the queue: if the backend answers soon, the disk
// never sees them. Their sender keeps the telemetry until then, as it only gets its answer
// afterwards.
#include <algorithm>

#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {
namespace {

// A client gets its answer after this long, even if the backend hasn't responded: from the queue.
constexpr Duration client_patience = 20ms;
// Somebody looks this often whether there are any such. To look more often would cost more than the
// requests do, if the backend answers quickly.
constexpr Duration look_interval = 50ms;
// A sender that has stored the telemetry itself can wait, but has no room for everything.
constexpr Duration stored_patience = 1s;
// Clients of a slow backend would wait for nothing. So the next ones don't, for this long at first.
constexpr Duration client_pause_min = 1s;
constexpr Duration client_pause_max = 1min;
// After this long without direct requests, nobody looks for slow ones.
constexpr Duration quiet_time = 1s;

}  // namespace

// Needs the lock.
bool SignalQueue::may_send_directly(const otlp::Batch& batch) const {
  return is_running_ && batch.delivery && unread_ == 0 && earlier_size_ == 0 &&
         places_.has_room() && !settings_->queue.batch && !settings_->queue.wait_for_result &&
         (batch.is_stored || options_.clock.steady() >= clients_wait_from_);
}

// Needs the lock.
void SignalQueue::start_directly(const otlp::Batch& batch) {
  batch.delivery->expect_answer();
  const bool is_shared = has_own_memory(batch);
  // Shared memory may become a spare buffer in the end. One goes now, so that they don't pile up.
  std::string encoded = reader_->take_buffer();
  if (is_shared) {
    std::string().swap(encoded);
  } else {
    encoded.assign(batch.encoded);
  }
  const bool is_client_waiting = !batch.is_stored;
  places_.enter_at_once();
  start({.encoded = std::move(encoded),
         .memory = is_shared ? batch.memory : nullptr,
         .bytes = batch.encoded,
         .items = batch.items,
         .client = batch.client,
         .delivery = batch.delivery,
         .is_direct = true,
         .is_client_waiting = is_client_waiting,
         .store_at =
             options_.clock.steady() + (is_client_waiting ? client_patience : stored_patience)});
}

// Sends a record that was just written, without reading it again. False: others come first. Needs
// the lock.
bool SignalQueue::start_stored(uint64_t sequence, std::string_view encoded, size_t items,
                               const std::shared_ptr<const otlp::ClientContext>& client) {
  if (!is_running_ || is_stopping_ || settings_->queue.batch || gathered_ || unread_ > 0 ||
      earlier_size_ > 0 || !places_.has_room() || !claim(sequence, items, encoded)) {
    return false;
  }
  Work work{
      .encoded = reader_->take_buffer(), .items = items, .client = client, .stored_as = sequence};
  work.encoded.assign(encoded);
  work.records.push_back(hold(sequence));
  places_.enter_at_once();
  start(std::move(work));
  return true;
}

void SignalQueue::begin_direct(Work& work) {
  const std::lock_guard lock(mutex_);
  direct_.push_back(&work);
  if (!is_direct_watched_) direct_begun_.notify();
}

// Moves a request that is on its way into the queue. Its sender goes on when the caller, without
// the lock, lets go of the delivery. Needs the lock.
DeliveryPointer SignalQueue::store(Work& work) {
  std::erase(direct_, &work);
  work.records.push_back(store_begun(work, work.delivery));
  return std::move(work.delivery);
}

// Writes a record that is on its way already, so that the reader passes over it. Needs the lock.
std::shared_ptr<SignalQueue::Held> SignalQueue::store_begun(Work& work, DeliveryPointer delivery) {
  const uint64_t sequence = write(work.bytes, work.items, work.client.get(), std::move(delivery));
  if (!claim(sequence, work.items, work.bytes)) {
    begun_.emplace(sequence, false);
    ++unread_;
  }
  work.stored_as = sequence;
  work.offset = 0;
  return hold(sequence);
}

// Called when the backend has failed.
void SignalQueue::store_if_direct(Work& work) {
  DeliveryPointer settled;
  const std::lock_guard lock(mutex_);
  if (work.records.empty()) settled = store(work);
}

// Keeps memory for the next records, unless somebody else still has it. Needs the lock.
void SignalQueue::reuse_memory(Work& work) {
  if (work.files.empty() && work.memory.use_count() == 1 && reader_)
    reader_->reuse(std::move(*work.memory));
  work.memory.reset();
}

void SignalQueue::end_direct(Work& work) {
  DeliveryPointer settled;
  const std::lock_guard lock(mutex_);
  std::erase(direct_, &work);
  if (!work.records.empty()) return;
  if (work.stays) {
    settled = store(work);
    return;
  }
  // What the backend refused for good is counted. As with the queue, its sender doesn't hear of it.
  reuse_memory(work);  // Before the sender looks whether it can use it again.
  settled = std::move(work.delivery);
  if (work.is_client_waiting) client_pause_ = 0s;
}

// Tells whether a record belongs to a request that was on its way already. Needs the lock.
bool SignalQueue::was_begun(uint64_t sequence) {
  const auto begun = begun_.find(sequence);
  if (begun == begun_.end()) return false;
  if (unread_ > 0) --unread_;
  if (begun->second) reader_->acknowledge(sequence);
  begun_.erase(begun);
  return true;
}

// Stores requests whose backend takes long.
Task<> SignalQueue::store_slow_ones(StopToken stop) {
  SteadyTime busy_at = options_.clock.steady() - 2 * quiet_time;
  for (;;) {
    bool is_quiet = false;
    SteadyTime next_look;
    {
      std::vector<DeliveryPointer> settled;
      const std::lock_guard lock(mutex_);
      const SteadyTime now = options_.clock.steady();
      next_look = now + look_interval;
      for (const std::vector<Work*> all = direct_; Work * work : all) {
        if (work->store_at > now) {
          next_look = std::min(next_look, work->store_at);
          continue;
        }
        if (work->is_client_waiting && now >= clients_wait_from_) {
          client_pause_ = std::clamp(2 * client_pause_, client_pause_min, client_pause_max);
          clients_wait_from_ = now + client_pause_;
        }
        settled.push_back(store(*work));
      }
      if (!direct_.empty()) busy_at = now;
      // Requests come and go faster than this task could sleep and wake up with them.
      is_quiet = now - busy_at > quiet_time;
      is_direct_watched_ = !is_quiet;
    }
    const Wake wake = is_quiet ? co_await direct_begun_.wait(stop)
                               : co_await options_.clock.sleep_until(next_look, stop);
    if (wake == Wake::stopped) co_return;
  }
}

}  // namespace alloy::otelcol
