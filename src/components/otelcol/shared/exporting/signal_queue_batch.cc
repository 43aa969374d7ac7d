// Requests that are made of several others, or of a part of one (sending_queue.batch, and the batch
// processor). They are gathered in a file and sent from its memory. The log only gets what can't be
// sent soon: everything else would be written and read once more than necessary.
#include <algorithm>
#include <iterator>
#include <utility>

#include "components/otelcol/shared/exporting/signal_queue.h"

namespace alloy::otelcol {
namespace {

constexpr size_t room_for_one = 1;
constexpr size_t reserved_bytes_max = size_t{8} << 20;

// The size that a batch will have if all of its items are like these. A buffer that grew by
// doubling would take up to twice as much.
size_t expected_bytes(const QueueBatchArguments& batch, std::string_view encoded, size_t items) {
  const auto size = static_cast<size_t>(std::max<int64_t>(0, batch.min_size));
  const size_t bytes_of_item = encoded.size() / std::max<size_t>(1, items) + 1;
  const size_t bytes =
      batch.sizer == "items" ? std::min(size, reserved_bytes_max) * bytes_of_item : size;
  return std::min(bytes + encoded.size(), reserved_bytes_max);
}

// Wakes who waits for the event once the clock says so.
Task<> notify_at(Event* event, Clock* clock, SteadyTime when, StopToken stop) {
  if (co_await clock->sleep_until(when, std::move(stop)) == Wake::elapsed) event->notify();
}

}  // namespace

int64_t SignalQueue::size_in(const QueueBatchArguments& batch, const Work& work) {
  return static_cast<int64_t>(batch.sizer == "items" ? work.items : work.telemetry().size());
}

void SignalQueue::join(std::optional<Work>& work, Work more) {
  if (!work) {
    work = std::move(more);
    return;
  }
  if (work->memory) {
    work->encoded = work->bytes;
    work->memory.reset();
  }
  work->encoded += more.telemetry();
  work->items += more.items;
  work->stored_as = 0;
  std::ranges::move(more.records, std::back_inserter(work->records));
  std::ranges::move(more.files, std::back_inserter(work->files));
}

void SignalQueue::leave_for_next_run(std::optional<Work>& work) {
  if (!work) return;
  for (const auto& record : work->records) record->stays = true;
  for (const auto& file : work->files) file->stays = true;
  work.reset();
}

// Adds a record to the next batch, so that it isn't read from the disk. False if others wait there,
// or if the batch is full. Needs the lock.
bool SignalQueue::gather(uint64_t sequence, std::string_view encoded, size_t items,
                         const otlp::ClientContext* client) {
  const auto& batch = settings_->queue.batch;
  if (!batch || !is_running_ || unread_ > 0 || earlier_size_ > 0) return false;
  // After a batch in a file, the next record waits on the disk.
  if (gathered_ && (gathered_->memory || size_in(*batch, *gathered_) >= batch->min_size))
    return false;
  if (!claim(sequence, items, encoded)) return false;
  const bool is_first = !gathered_;
  if (is_first) {
    gathered_ = Work{.encoded = reader_->take_buffer()};
    gathered_at_ = options_.clock.steady();
    gathered_->encoded.clear();
    gathered_->encoded.reserve(expected_bytes(*batch, encoded, items));
    if (client != nullptr) gathered_->client = std::make_shared<otlp::ClientContext>(*client);
  }
  gathered_->encoded += encoded;
  gathered_->items += items;
  gathered_->records.push_back(hold(sequence));
  if (is_first || size_in(*batch, *gathered_) >= batch->min_size) changed_.notify();
  return true;
}

int64_t SignalQueue::gathered_size(const QueueBatchArguments& batch) const {
  const std::lock_guard lock(mutex_);
  return gathered_ ? size_in(batch, *gathered_) : 0;
}

// Batches that became full have been sent, so the present one may be younger than the wait for it.
SteadyTime SignalQueue::gathered_at() const {
  const std::lock_guard lock(mutex_);
  return gathered_at_;
}

void SignalQueue::take_gathered(std::optional<Work>& work) {
  const std::lock_guard lock(mutex_);
  if (!gathered_) return;
  join(work, *std::move(gathered_));
  gathered_.reset();
}

// A record, or as many of them as make a batch.
Task<std::optional<SignalQueue::Work>> SignalQueue::next_work(StopToken stop) {
  const auto batch = settings()->queue.batch;
  auto work = std::exchange(rest_, std::nullopt);
  if (!batch) {
    if (!work) take_gathered(work);  // Before batches were turned off.
    if (!work) work = next_record();
    co_return work;
  }
  const SteadyTime begun_at = options_.clock.steady();
  TaskGroup alarm(options_.executor);
  StopSource alarm_stop;
  SteadyTime alarm_at = SteadyTime::min();  // The batch may have left by then, and begun anew.
  bool is_due = true;
  for (;;) {
    const int64_t size = (work ? size_in(*batch, *work) : 0) + gathered_size(*batch);
    if (size > 0 && size >= batch->min_size) break;
    if (auto more = next_record()) {
      join(work, *std::move(more));
      continue;
    }
    is_due = size > 0;
    if (!is_due) break;
    const SteadyTime flush_at =
        (work ? begun_at : std::max(begun_at, gathered_at())) + batch->flush_timeout;
    if (options_.clock.steady() >= flush_at || stop.stop_requested()) break;
    if (work) {
      // Whoever adds to the batch has to see there when it is full.
      const std::lock_guard lock(mutex_);
      if (gathered_) join(work, *std::exchange(gathered_, std::nullopt));
      gathered_ = std::exchange(work, std::nullopt);
      gathered_at_ = begun_at;
    }
    if (options_.clock.steady() >= alarm_at) {
      alarm_at = flush_at;
      alarm.spawn(notify_at(&changed_, &options_.clock, flush_at, alarm_stop.get_token()));
    }
    co_await changed_.wait(stop);
  }
  alarm_stop.request_stop();
  co_await alarm.join();
  if (!is_due) co_return work;
  // The rest of a large request can be a batch by itself.
  if (!work || size_in(*batch, *work) < batch->min_size) take_gathered(work);
  if (work && batch->max_size > 0 && size_in(*batch, *work) > batch->max_size) cut(*work, *batch);
  co_return work;
}

// Leaves what is too much for one request to the next one.
void SignalQueue::cut(Work& work, const QueueBatchArguments& batch) {
  size_t items_max = static_cast<size_t>(batch.max_size);
  if (batch.sizer == "bytes") {
    const size_t bytes_of_item =
        std::max<size_t>(1, work.telemetry().size() / std::max<size_t>(1, work.items));
    items_max = std::max(room_for_one, items_max / bytes_of_item);
  }
  std::vector<otlp::Part> parts = otlp::split(options_.signal, work.telemetry(), items_max);
  if (parts.size() < 2) return;
  Work rest{.items = work.items - parts.front().items,
            .client = work.client,
            .records = work.records,
            .files = work.files};
  for (size_t i = 1; i < parts.size(); ++i) rest.encoded += parts[i].encoded;
  rest_ = std::move(rest);
  work.memory.reset();
  work.stored_as = 0;
  work.encoded = std::move(parts.front().encoded);
  work.items = parts.front().items;
}

SignalQueue::HeldFile::~HeldFile() {
  if (!stays) queue.finish_file(*this);
}

// The batch is sent or given up.
void SignalQueue::finish_file(const HeldFile& held) {
  held.file->settle();
  const std::lock_guard lock(mutex_);
  size_ -= held.size;
  admit_waiting();
}

// Needs the lock.
bool SignalQueue::may_gather_in_file(const otlp::Batch& batch) const {
  const SendingQueueArguments& queue = settings_->queue;
  // What waits on disk comes first. The file knows nothing about the sender, and isn't synced.
  if (!queue.batch || !is_running_ || unread_ > 0 || earlier_size_ > 0) return false;
  if (queue.wait_for_result || queue.storage) return false;
  if (batch.client && !batch.client->metadata.empty()) return false;
  return !gathered_ ||
         (gathered_->memory && size_in(*queue.batch, *gathered_) < queue.batch->min_size);
}

// Adds to the next batch. False: it has to go another way. Needs the lock.
bool SignalQueue::gather_in_file(const otlp::Batch& batch) {
  if (!may_gather_in_file(batch)) return false;
  const bool is_first = !gathered_;
  if (is_first) {
    auto file = files_->take(batch.encoded.size());
    if (!file) return false;
    gathered_ = Work{.memory = memory_of(file), .client = batch.client};
    gathered_->files.push_back(std::make_shared<HeldFile>(*this, std::move(file)));
    gathered_at_ = options_.clock.steady();
  }
  HeldFile& held = *gathered_->files.front();
  if (!held.file->add(batch.encoded, batch.items)) {
    // Nothing was added to a new file, so it needn't be finished.
    if (is_first) leave_for_next_run(gathered_);
    return false;
  }
  gathered_->bytes = held.file->bytes();
  gathered_->items += batch.items;
  const int64_t size = size_of(batch.items, batch.encoded.size());
  held.size += size;
  size_ += size;
  start_if_full();
  // Somebody has to send it in time.
  if (is_first && gathered_) changed_.notify();
  return true;
}

// Sends a full batch at once, without a change of threads before that. Needs the lock.
void SignalQueue::start_if_full() {
  const QueueBatchArguments& batch = *settings_->queue.batch;
  const int64_t size = size_in(batch, *gathered_);
  if (size < batch.min_size) return;
  const bool is_too_large = batch.max_size > 0 && size > batch.max_size;
  // The last place is for dispatch(), which may be waiting for the time of a batch.
  if (is_too_large || !places_.has_room(1)) return changed_.notify();
  places_.enter_at_once();
  start(*std::move(gathered_));
  gathered_.reset();
}

// Puts what wasn't sent into the log, between two runs. Needs the lock.
void SignalQueue::store_files() {
  if (!files_ || files_->store_unsettled(*log_) == 0) return;
  int64_t known = 0;
  for (const auto& [sequence, size] : sizes_) known += size;
  size_ = known;
  earlier_size_ = std::max<int64_t>(0, size_on_disk() - known);
}

}  // namespace alloy::otelcol
