#include "components/otelcol/shared/exporting/signal_queue.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "components/otelcol/shared/exporting/queue_record.h"
#include "components/shared/outgoing/retries.h"

namespace alloy::otelcol {
namespace {

constexpr const char* reader_name = "exporter";
// The meaning of the log's counters.
constexpr size_t items_count = 0;
constexpr size_t bytes_count = 1;
// An exporter that stops keeps sending for this long.
constexpr Duration drain_time = 5s;
// Only the size limits this queue. Acknowledged data is never dropped because of its age.
constexpr uint64_t log_bytes_max = uint64_t{1} << 50;
constexpr Duration log_age_max = 24h * 365 * 100;
// While the disk refuses data, this much is kept in memory, and more is refused.
constexpr uint64_t memory_bytes_max = uint64_t{32} << 20;
// Senders that would wait with more data than this are refused, whatever the settings say.
constexpr size_t waiting_bytes_max = size_t{64} << 20;
// Requests that wait in memory are offered to the disk this often.
constexpr Duration tidy_interval = 1s;

bool has_folder(const std::string& folder) {
  std::error_code ignored;
  return std::filesystem::exists(folder, ignored);
}

// While the disk refuses, a record is only in memory: its sender hears of it once it is safe.
class KeptDelivery final : public queue::Safekeeping {
 public:
  explicit KeptDelivery(DeliveryPointer delivery) : delivery_(std::move(delivery)) {}
  ~KeptDelivery() override {
    if (delivery_) delivery_->fail();
  }
  void done() override { delivery_.reset(); }

 private:
  DeliveryPointer delivery_;
};

}  // namespace

SignalQueue::SignalQueue(Options options)
    : options_(std::move(options)), sending_(options_.executor) {
  show_size();
}

void SignalQueue::show_size() {
  // Without the lock: whoever collects metrics has another one, which take() needs while it has
  // ours.
  options_.observer.watch_queue(
      options_.signal, [this] { return static_cast<double>(size_ + earlier_size_); },
      [this] { return static_cast<double>(capacity_); },
      [this] { return static_cast<double>(places_.taken()); });
}

SignalQueue::~SignalQueue() { give_back_waiting(); }

std::shared_ptr<const SignalQueue::Settings> SignalQueue::settings() const {
  const std::lock_guard lock(mutex_);
  return settings_;
}

void SignalQueue::configure(Settings settings) {
  auto next = std::make_shared<const Settings>(std::move(settings));
  const std::lock_guard lock(mutex_);
  settings_ = std::move(next);
  capacity_ = settings_->queue.queue_size;
  places_.set_limit(static_cast<size_t>(settings_->queue.num_consumers));
  // Requests of the previous run are sent even if no new ones arrive.
  if (!log_ && (has_folder(folder()) || has_folder(options_.folder))) {
    if (auto opened = open(); !opened) {
      options_.logger.error("can't open the sending queue", {{"err", opened.error().message()}});
    }
  }
  changed_.notify();
}

// With the lock.
std::string SignalQueue::folder() const {
  const StorageHandlerPointer& storage = settings_->queue.storage;
  return storage ? fmt::format("{}/{}", storage->folder(), options_.storage_name) : options_.folder;
}

Result<> SignalQueue::open() {
  const StorageHandlerPointer& storage = settings_->queue.storage;
  TRY(log_,
      queue::Log::open({.folder = folder(),
                        // The log gives up what is beyond its own limit: it is never reached.
                        .limits = {.bytes_max = log_bytes_max,
                                   .age_max = log_age_max,
                                   .memory_bytes_max = log_bytes_max},
                        .files = storage && storage->is_synced() ? &queue::synced_file_system()
                                                                 : &queue::real_file_system(),
                        .clock = &options_.clock,
                        .logger = options_.logger}));
  log_->add_reader(reader_name);  // For what was never in the log, too.
  recover_batch_files(*log_, options_.signal, options_.logger);
  files_ = std::make_shared<BatchFiles>(folder(), options_.logger);
  if (storage && has_folder(options_.folder)) {
    if (auto taken = take_over(options_.folder); !taken) {
      options_.logger.warn("can't send all that waits outside of the storage",
                           {{"folder", options_.folder}, {"err", taken.error().message()}});
    }
  }
  reader_ = log_->reader(reader_name);
  earlier_size_ = size_on_disk();
  return {};
}

// Moves what a queue without a storage left behind to the present one.
Result<> SignalQueue::take_over(const std::string& folder) {
  TRY(const auto former, queue::Log::open({.folder = folder,
                                           .limits = {.bytes_max = log_bytes_max,
                                                      .age_max = log_age_max,
                                                      .memory_bytes_max = log_bytes_max},
                                           .clock = &options_.clock,
                                           .logger = options_.logger}));
  former->add_reader(reader_name);
  recover_batch_files(*former, options_.signal, options_.logger);
  const auto reader = former->reader(reader_name);
  for (;;) {
    TRY(const auto record, reader->next());
    if (!record) break;
    const uint64_t sequence = log_->append(record->header.info, record->payload);
    // The rest follows at the next start.
    if (!log_->has(sequence)) return fail("the storage takes no more");
    reader->acknowledge(record->header.sequence);
  }
  return queue::Log::destroy(queue::real_file_system(), folder);
}

// Returns the size of the unread records in the unit of the queue's size.
int64_t SignalQueue::size_on_disk() const {
  const queue::ReaderStats stats = log_->reader_stats(reader_name);
  const auto sizer = sizer_by_name(settings_->queue.sizer);
  return static_cast<int64_t>(sizer == Sizer::requests ? stats.records_pending
                              : sizer == Sizer::items  ? stats.pending[items_count]
                                                       : stats.pending[bytes_count]);
}

int64_t SignalQueue::size_of(size_t items, size_t bytes) const {
  const auto sizer = sizer_by_name(settings_->queue.sizer);
  return sizer == Sizer::items   ? static_cast<int64_t>(items)
         : sizer == Sizer::bytes ? static_cast<int64_t>(bytes)
                                 : 1;
}

// An item that is larger than the whole queue is accepted if the queue is empty.
bool SignalQueue::has_room(int64_t size) const {
  const int64_t taken = size_ + earlier_size_;
  return taken == 0 || taken + size <= settings_->queue.queue_size;
}

Result<> SignalQueue::take(const otlp::Batch& batch) {
  const std::unique_lock lock(mutex_);
  if (!settings_->queue.enabled) {
    Work work{.encoded = std::string(batch.encoded),
              .items = batch.items,
              .client = batch.client,
              .delivery = batch.delivery};
    places_.enter_at_once();
    start(std::move(work));
    return {};
  }
  if (!log_) {
    if (auto opened = open(); !opened) {
      options_.observer.not_queued(options_.signal, batch.items);
      return fail("can't open the sending queue: " + opened.error().message());
    }
  }
  const auto refuse = [&](const char* why) {
    options_.observer.not_queued(options_.signal, batch.items);
    return fail(why, ErrorKind::full);
  };
  const uint64_t bytes_in_memory = log_->bytes_in_memory();
  if (bytes_in_memory > 0 && bytes_in_memory + batch.encoded.size() > memory_bytes_max) {
    return refuse("the disk takes no more of the sending queue");
  }
  if (!has_room(size_of(batch.items, batch.encoded.size())) || !waiting_.empty()) {
    if (!settings_->queue.block_on_overflow) return refuse("sending queue is full");
    if (waiting_bytes_ + batch.encoded.size() > waiting_bytes_max) {
      return refuse("too many wait for the sending queue");
    }
    waiting_bytes_ += batch.encoded.size();
    waiting_.push_back({std::string(batch.encoded), batch.items, batch.client, batch.delivery});
    return {};
  }
  if (may_send_directly(batch)) {
    start_directly(batch);
  } else if (!gather_in_file(batch)) {
    append(batch.encoded, batch.items, batch.client, batch.delivery);
  }
  return {};
}

// With the lock.
void SignalQueue::append(std::string_view encoded, size_t items,
                         const std::shared_ptr<const otlp::ClientContext>& client,
                         DeliveryPointer delivery) {
  const uint64_t sequence = write(encoded, items, client.get(), std::move(delivery));
  if (gather(sequence, encoded, items, client.get())) return;
  if (start_stored(sequence, encoded, items, client)) return;
  ++unread_;
  changed_.notify();
}

// Stores a record, which nobody sends yet, and returns its number.
uint64_t SignalQueue::write(std::string_view encoded, size_t items,
                            const otlp::ClientContext* client, DeliveryPointer delivery) {
  const std::string head = queue_record_head(encoded.size(), client);
  const std::string_view parts[] = {head, encoded};
  const uint64_t sequence =
      log_->append({.counts = {static_cast<uint32_t>(items), static_cast<uint32_t>(encoded.size())},
                    .unpacked_bytes = static_cast<uint32_t>(encoded.size()),
                    .format = queue_record_format},
                   parts);
  const int64_t size = size_of(items, encoded.size());
  sizes_.emplace(sequence, size);
  size_ += size;
  if (settings_->queue.wait_for_result) {
    deliveries_.emplace(sequence, std::move(delivery));
  } else if (delivery && !log_->has(sequence)) {
    log_->keep(sequence, std::make_unique<KeptDelivery>(std::move(delivery)));
  }
  return sequence;
}

// Takes a record as the reader would, without reading it. False if others come first.
bool SignalQueue::claim(uint64_t sequence, size_t items, std::string_view encoded) {
  return reader_->claim(sequence, {items, encoded.size()});
}

SignalQueue::Held::~Held() {
  if (!stays) queue.finish(sequence);
}

// The record is sent or given up.
void SignalQueue::finish(uint64_t sequence) {
  DeliveryPointer settled;  // Let go of without the lock: its sender goes on from there.
  const std::lock_guard lock(mutex_);
  if (const auto begun = begun_.find(sequence); begun != begun_.end()) {
    begun->second = true;
  } else {
    reader_->acknowledge(sequence);
  }
  const auto size = sizes_.find(sequence);
  if (size != sizes_.end()) {
    size_ -= size->second;
    sizes_.erase(size);
  }
  const auto delivery = deliveries_.find(sequence);
  if (delivery != deliveries_.end()) {
    settled = std::move(delivery->second);
    deliveries_.erase(delivery);
  }
  admit_waiting();
}

std::optional<SignalQueue::Work> SignalQueue::next_record() {
  const std::lock_guard lock(mutex_);
  if (!reader_) return std::nullopt;
  auto record = reader_->next();
  while (record && *record && was_begun((*record)->header.sequence)) record = reader_->next();
  if (!record) {
    options_.logger.warn("can't read the sending queue", {{"err", record.error().message()}});
    return std::nullopt;
  }
  if (!*record) {
    earlier_size_ = 0;  // Damaged records will never be read.
    unread_ = 0;
    return std::nullopt;
  }
  if (unread_ > 0) --unread_;
  const uint64_t sequence = (*record)->header.sequence;
  std::string& payload = (*record)->payload;
  QueueRecord queued = decode_queue_record(payload);
  // Only the telemetry stays, without a copy: it is the end of the payload.
  payload.erase(0, payload.size() - queued.encoded.size());
  Work work{.encoded = std::move(payload),
            .items = (*record)->header.info.counts[0],
            .client = std::move(queued.client),
            .stored_as = sequence,
            .offset = (*record)->offset};
  work.records.push_back(hold(sequence));
  // Records of an earlier run count, too.
  if (!sizes_.contains(sequence)) {
    const int64_t size = size_of(work.items, work.encoded.size());
    sizes_.emplace(sequence, size);
    size_ += size;
    earlier_size_ = std::max<int64_t>(0, earlier_size_ - size);
  }
  if (!gathered_) return work;
  // This came before.
  auto all = std::exchange(gathered_, std::nullopt);
  join(all, std::move(work));
  return all;
}

std::shared_ptr<SignalQueue::Held> SignalQueue::hold(uint64_t sequence) {
  auto held = std::make_shared<Held>(*this, sequence);
  const auto delivery = deliveries_.find(sequence);
  if (delivery != deliveries_.end()) held->delivery = delivery->second;
  return held;
}

// Sends what has a place.
void SignalQueue::start(Work work) { sending_.spawn(send_work(std::move(work))); }

Task<> SignalQueue::send_work(Work work) {
  if (!work.memory) {
    work.memory = std::make_shared<std::string>(std::move(work.encoded));
    work.bytes = *work.memory;
  }
  if (work.is_direct) begin_direct(work);
  const auto refusal = co_await send(work);
  if (work.is_direct) end_direct(work);
  if (refusal) {
    if (work.delivery) work.delivery->fail(*refusal);
    for (const auto& file : work.files)
      if (work.stays) file->stays = true;  // Otherwise, another request may keep its other part.
    for (const auto& record : work.records) {
      if (work.stays) record->stays = true;
      if (record->delivery) record->delivery->fail(*refusal);
    }
  }
  {
    const std::lock_guard lock(mutex_);
    reuse_memory(work);
  }
  const bool has_place = work.has_place;
  work = {};  // Records and senders are let go of here.
  if (has_place) {
    places_.leave();
  } else {
    changed_.notify();
  }
}

Task<> SignalQueue::dispatch(StopToken stop) {
  std::optional<Work> next;  // Waits for a place.
  for (;;) {
    bool is_over = false;
    bool has_given_up = false;
    {
      const std::lock_guard lock(mutex_);
      is_over = is_stopping_;
      has_given_up = is_over && (is_backend_away_ || abandon_.stop_requested());
    }
    if (has_given_up) {
      leave_for_next_run(next);
      leave_for_next_run(rest_);
      co_return;
    }
    if (!next) next = co_await next_work(stop);
    if (next && places_.enter()) {
      start(*std::exchange(next, std::nullopt));
      continue;
    }
    if (!next && is_over) co_return;
    const Wake wake = co_await changed_.wait(is_over ? StopToken() : stop, tidy_interval);
    const std::lock_guard lock(mutex_);
    if (wake == Wake::stopped) is_stopping_ = true;
    if (wake == Wake::elapsed && log_ && log_->bytes_in_memory() > 0) log_->tidy();
    if (wake == Wake::elapsed && reader_) reader_->release_buffers();
    if (wake == Wake::elapsed && files_) files_->release();
  }
}

// No coroutine, so that requests can be sent directly from the call on.
Task<> SignalQueue::run(StopToken stop) {
  const std::lock_guard lock(mutex_);
  store_files();  // Somebody may have had them until now.
  ending_ = stop;
  is_running_ = true;
  return serve(std::move(stop));
}

Task<> SignalQueue::serve(StopToken stop) {
  // If the backend responds, the queue is sent for a while.
  TaskGroup dispatching(options_.executor);
  dispatching.spawn(dispatch(stop));
  StopSource all_sent;
  TaskGroup storing(options_.executor);
  storing.spawn(store_slow_ones(all_sent.get_token()));
  Event over;
  co_await over.wait(stop);
  {
    const std::lock_guard lock(mutex_);
    is_running_ = false;
  }
  StopSource done;
  TaskGroup limit(options_.executor);
  struct Limit {
    static Task<> enforce(Clock* clock, StopSource* abandon, StopToken finished) {
      if (co_await clock->sleep(drain_time, finished) == Wake::elapsed) abandon->request_stop();
    }
  };
  limit.spawn(Limit::enforce(&options_.clock, &abandon_, done.get_token()));
  co_await dispatching.join();
  co_await sending_.join();
  done.request_stop();
  all_sent.request_stop();
  co_await limit.join();
  co_await storing.join();
  give_back_waiting();
  const std::lock_guard lock(mutex_);
  leave_for_next_run(gathered_);
  store_files();
  is_stopping_ = false;
  is_backend_away_ = false;
  abandon_ = StopSource();
  // Continues with the first record that wasn't accepted.
  if (log_) reader_ = log_->reader(reader_name);
  std::erase_if(begun_, [](const auto& begun) { return !begun.second; });
}

bool SignalQueue::is_empty() const {
  const std::lock_guard lock(mutex_);
  return waiting_.empty() && places_.taken() == 0 && !gathered_ && (!log_ || log_->is_drained());
}

void SignalQueue::discard() {
  const std::lock_guard lock(mutex_);
  if (!log_) return;
  const std::string path = log_->folder();
  reader_.reset();
  files_.reset();
  log_.reset();
  if (auto removed = queue::Log::destroy(queue::real_file_system(), path); !removed) {
    options_.logger.warn("can't remove a sending queue", {{"err", removed.error().message()}});
  }
}

}  // namespace alloy::otelcol
