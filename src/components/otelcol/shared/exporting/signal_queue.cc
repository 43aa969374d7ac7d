#include "components/otelcol/shared/exporting/signal_queue.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "component/tentative_host.h"
#include "components/otelcol/shared/batches/batcher.h"
#include "components/otelcol/shared/exporting/cut_to_size.h"
#include "components/otelcol/shared/exporting/queue_bypass.h"
#include "components/otelcol/shared/exporting/queue_folder.h"
#include "components/otelcol/shared/exporting/queue_policy.h"
#include "components/otelcol/shared/exporting/queue_room.h"
#include "components/otelcol/shared/queue_hint.h"
#include "components/shared/outgoing/sender.h"
#include "components/shared/outgoing/sync_demand.h"
#include "components/shared/outgoing/write_behind.h"
#include "services/stop_either.h"

namespace alloy::otelcol {
namespace {

// Senders that would wait with more data than this are refused, whatever the settings say.
constexpr size_t blocked_bytes_max = size_t{64} << 20;
constexpr Duration tidy_interval = 1s;
// The numbers of requests that are in no log begin here.
constexpr uint64_t first_unqueued = uint64_t{1} << 63;

Refusal stop_refusal() { return {.message = "the exporter has stopped"}; }

// A source that follows the branches of a delivery does so for its next attempt.
bool comes_again_if_refused(const otlp::Batch& batch) {
  return batch.delivery && (batch.is_stored || batch.delivery->follows_branches());
}

}  // namespace

// Metrics read these without the queue's lock, which is held while others are counted.
struct SignalQueue::Gauges {
  std::atomic<double> size = 0;
  std::atomic<double> capacity = 0;
  std::atomic<double> items = 0;
  Mutex mutex;
  std::weak_ptr<outgoing::Sender> sender GUARDED_BY(mutex);
};

SignalQueue::SignalQueue(Options options)
    : options_(std::move(options)), gauges_(std::make_shared<Gauges>()), tasks_(options_.executor) {
  show_size();
}

// Only a queue that never ran has something left. Its observer's metrics may be gone by now.
SignalQueue::~SignalQueue() {
  {
    const MutexLock lock(mutex_);
    if (batcher_) batcher_->abandon();
    std::erase_if(blocked_, [](const Blocked& each) { return !each.batch.delivery; });
  }
  give_back();
}

void SignalQueue::show_size() {
  const auto in_flight = [gauges = gauges_] {
    const MutexLock lock(gauges->mutex);
    const auto sender = gauges->sender.lock();
    return sender ? static_cast<double>(sender->requests_under_way()) : 0;
  };
  options_.observer.watch_queue(options_.signal,
                                {.size = [gauges = gauges_] { return gauges->size.load(); },
                                 .capacity = [gauges = gauges_] { return gauges->capacity.load(); },
                                 .in_flight = in_flight,
                                 .items = [gauges = gauges_] { return gauges->items.load(); }});
}

void SignalQueue::configure(Settings settings) {
  if (settings.sender) {
    settings.outputs = {{exporter_reader, settings.sender}};
    settings.client_keys = settings.sender->client_keys();
  }
  const MutexLock lock(mutex_);
  if (batcher_ && settings.queue.batch != settings_.queue.batch) batcher_->close_all();
  const bool loses_output = std::ranges::any_of(outlets_, [&](const Outlet& outlet) {
    return std::ranges::count(settings.outputs, outlet.key, &Output::name) == 0;
  });
  if (loses_output && options_.host != nullptr && postpones_loss(*options_.host))
    settings.outputs = settings_.outputs;
  std::swap(settings_, settings);
  gauges_->capacity = static_cast<double>(settings_.queue.queue_size);
  rename_outlets();
  set_outlets();
  if (log_) {
    set_readers(/*is_opening=*/false);
    apply_rules();
  } else if (folder().exists()) {
    open();  // Requests of the previous run are sent even if no new ones arrive.
  }
  start_outlets();
  std::exchange(reconfigured_, StopSource()).request_stop();
  admit_blocked();
}

otlp::ClientKeys SignalQueue::client_keys() const {
  const MutexLock lock(mutex_);
  return settings_.client_keys;
}

// A new output takes the place of one that is gone, as the first with the first. The sender stays,
// so it still learns what becomes of the requests that the former output has taken.
void SignalQueue::rename_outlets() {
  const std::vector<Output>& outputs = settings_.outputs;
  std::string last_heir;
  for (const Output& output : outputs) {
    if (std::ranges::count(outlets_, output.name, &Outlet::key) > 0) continue;
    const auto gone = std::ranges::find_if(outlets_, [&](const Outlet& outlet) {
      return std::ranges::count(outputs, outlet.key, &Output::name) == 0;
    });
    if (gone != outlets_.end()) {
      if (log_) log_->rename_reader(gone->key, output.name);
      gone->sender->set_key(output.name);
      gone->key = last_heir = output.name;
    } else if (log_) {
      log_->add_reader(output.name, last_heir);
    }
  }
}

void SignalQueue::set_outlets() {
  std::vector<Outlet> former = std::exchange(outlets_, {});
  for (const Output& output : settings_.outputs) {
    const auto known = std::ranges::find(former, output.name, &Outlet::key);
    if (known != former.end()) {
      outlets_.push_back(std::move(*known));
      former.erase(known);
    } else {
      const outgoing::Sender::Options options{options_.clock, options_.logger, options_.executor,
                                              options_.outages, options_.grace};
      outlets_.push_back({output.name, std::make_shared<outgoing::Sender>(options, output.name)});
    }
    auto transport = std::make_shared<RequestTransport>(RequestTransport::Options{
        options_.signal, output.sender, options_.observer, *this, options_.logger});
    set_policy(*transport, settings_, options_.signal);
    transport->shown_url = settings_.sender ? settings_.endpoint : output.name;
    outlets_.back().sender->set_destination(std::move(transport));
  }
  for (Outlet& gone : former)
    if (gone.stop) gone.stop->request_stop();
  const MutexLock lock(gauges_->mutex);
  if (!outlets_.empty()) gauges_->sender = outlets_.front().sender;
}

void SignalQueue::start_outlets() {
  for (Outlet& outlet : outlets_) {
    if (!running_ || outlet.stop) continue;
    tasks_.spawn(outgoing::Sender::run(outlet.sender, outlet.stop.emplace().get_token()));
  }
}

QueueFolder SignalQueue::folder() const {
  const StorageHandlerPointer& storage = settings_.queue.storage;
  return {*options_.files, options_.folder,
          storage ? storage->claim_folder(options_.storage_name, options_.module_path) : "",
          options_.former_folders};
}

void SignalQueue::open() {
  const QueueFolder place = folder();
  log_ = queue::Log::open_anyway({.folder = place.path(),
                                  .limits = limits_without_loss(),
                                  .files = options_.files,
                                  .clock = &options_.clock,
                                  .logger = options_.logger});
  write_behind_ = std::make_shared<outgoing::WriteBehind>(log_, options_.clock);
  batcher_ = std::make_unique<Batcher>(
      Batcher::Options{.signal = options_.signal,
                       .log = log_,
                       .place = {options_.files, place.path(), options_.logger},
                       .clock = options_.clock,
                       .closed = [this](uint64_t sequence, const otlp::Batch& batch) {
                         mutex_.assume_held();
                         note_record(sequence, batch);
                       }});
  apply_rules();
  set_readers(/*is_opening=*/true);
  disk_bytes_max_ = outgoing::queue_bytes_max(*options_.files, place.path(), log_->stats().bytes);
  if (running_) tasks_.spawn(outgoing::WriteBehind::run(write_behind_, running_->get_token()));
  if (const auto usable = log_->check_folder(); !usable && options_.outages)
    options_.outages->broken(this, "can't open the sending queue: " + usable.error().message());
}

// Outputs may also have changed since the last run. A new one goes on where one that is gone has
// stopped, as the first with the first.
void SignalQueue::set_readers(bool is_opening) {
  std::vector<std::string> gone = log_->reader_keys();
  for (const Outlet& outlet : outlets_) std::erase(gone, outlet.key);
  size_t heirs = 0;
  for (const Outlet& outlet : outlets_) {
    if (log_->has_reader(outlet.key)) continue;
    log_->add_reader(outlet.key, gone.empty() ? "" : gone[std::min(heirs++, gone.size() - 1)]);
  }
  if (is_opening && log_->check_folder()) {
    recover_batch_files(*log_, *options_.files, options_.signal, options_.logger);
    folder().take_over(*log_, options_.signal, options_.logger);
  }
  if (gone.size() > heirs && options_.host != nullptr && postpones_loss(*options_.host))
    gone.resize(heirs);
  for (size_t i = 0; i < gone.size(); ++i) {
    const uint64_t items = log_->reader_stats(gone[i]).pending[record_items_count];
    log_->remove_reader(gone[i]);
    if (i < heirs || items == 0) continue;
    options_.observer.dropped(options_.signal, items, "output_removed");
    options_.logger.warn("an output was removed; the data that waited for it is dropped",
                         {{"output", gone[i]}, {"items", items}});
  }
  for (const Outlet& outlet : outlets_) outlet.sender->set_queues({log_});
}

void SignalQueue::apply_rules() {
  const SendingQueueArguments& queue = settings_.queue;
  is_synced_ = (queue.storage && queue.storage->is_synced()) ||
               (options_.sync_demand != nullptr && options_.sync_demand->exists());
  const size_t at_once = queue.concurrency().usual;
  log_->set_synced(is_synced_);
  write_behind_->set_limit(at_once);
  using enum BatchFile::Safety;
  batcher_->set_rules({.batch = queue.batch.value_or(QueueBatchArguments()),
                       .unwritten_max = at_once,
                       .waits_for_result = queue.wait_for_result,
                       .safety = is_synced_ ? from_power_loss : from_kill});
}

Result<> SignalQueue::take(const otlp::Batch& batch) {
  const MutexLock lock(mutex_);
  if (bypasses_queues(batch)) {
    for (const BypassingPart& part : cut_for_bypass(batch, settings_, options_.folder))
      send_unqueued(part.batch, outlets_[part.output]);
  } else if (settings_.queue.enabled) {
    if (!log_) open();
    if (auto admitted = admit(batch); !admitted) {
      options_.observer.not_queued(options_.signal, batch.items);
      return admitted;
    }
    options_.observer.accepted(options_.signal, batch.items);
  } else {
    send_unqueued(batch, outlets_.front());
  }
  measure();
  return {};
}

Result<> SignalQueue::admit(const otlp::Batch& batch) {
  was_used_ = true;
  if (options_.sync_demand != nullptr && options_.sync_demand->exists() != is_synced_) {
    batcher_->close_all();
    apply_rules();
  }
  TRY(const std::vector<otlp::Part> parts, cut_for_queue(batch.signal, batch.encoded));
  Result<> room =
      blocked_.empty() ? check_room(batch) : fail("sending queue is full", ErrorKind::full);
  if (!room && !settings_.queue.block_on_overflow) return room;
  if (!room && blocked_bytes_ + batch.encoded.size() > blocked_bytes_max)
    return fail("too many wait for the sending queue", ErrorKind::full);
  if (!room) {
    static_assert(blocked_bytes_max <= queue_part_bytes_max, "A blocked request is one record.");
    Blocked& blocked = blocked_.emplace_back(std::make_shared<std::string>(batch.encoded), batch);
    blocked.batch.encoded = *(blocked.batch.memory = blocked.encoded);
    blocked_bytes_ += batch.encoded.size();
    return {};
  }
  if (parts.empty()) add(batch);
  for (const otlp::Part& part : parts)
    add({batch.signal, part.encoded, part.items, batch.delivery, batch.client});
  return {};
}

Result<> SignalQueue::check_room(const otlp::Batch& batch) {
  const QueueLoad load{.shortest = measure(),
                       .bytes_in_memory = log_->bytes_in_memory(),
                       .disk_bytes_max = disk_bytes_max_};
  TRY(load.check_room(settings_.queue, batch));
  // While one output takes data, the others lose their oldest instead of stopping it.
  log_->set_limits(outlets_.size() > 1 ? load.limits_beside_shortest(batch)
                                       : limits_without_loss());
  return {};
}

void SignalQueue::add(const otlp::Batch& batch) {
  const std::string client = otlp::encode_client(batch.client.get(), settings_.client_keys);
  const QueueRecord content{client, batch.encoded};
  if (settings_.queue.batch) {
    const bool had_open = batcher_->has_open();
    batcher_->add(content, batch.items, batch.delivery);
    if (is_stopping_) batcher_->close_all();
    if (!had_open && batcher_->has_open()) batch_opened_.notify();
    return;
  }
  using enum outgoing::WriteBehind::Wait;
  const DeliveryPointer delivery = settings_.queue.wait_for_result ? nullptr : batch.delivery;
  const uint64_t sequence =
      write_behind_->add({.info = queue_record_info(batch.items, batch.encoded.size()),
                          .head = queue_record_head(content),
                          .body = {&batch.encoded, 1},
                          .memory = has_own_memory(batch) ? batch.memory : nullptr,
                          .delivery = delivery,
                          .wait = !delivery         ? not_at_all
                                  : batch.is_stored ? longer
                                                    : briefly});
  note_record(sequence, batch);
}

// The record can't be settled before the lock is given up.
void SignalQueue::note_record(uint64_t sequence, const otlp::Batch& batch) {
  const bool is_unqueued = sequence >= first_unqueued;
  if (batch.delivery && (is_unqueued || settings_.queue.wait_for_result))
    awaited_.emplace(sequence, Awaited{batch.delivery, comes_again_if_refused(batch)});
  options_.observer.sending(options_.signal, batch.items, batch.encoded.size());
  options_.observer.show(batch);
}

void SignalQueue::send_unqueued(const otlp::Batch& batch, const Outlet& outlet) {
  const bool is_bypassing = bypasses_queues(batch);
  otlp::ClientKeys keys = settings_.client_keys;
  if (is_bypassing) keys.attributes.emplace(queue_hint_attribute);
  const std::string client = otlp::encode_client(batch.client.get(), keys);
  queue::Record record{.header = {.sequence = first_unqueued + unqueued_++,
                                  .info = queue_record_info(batch.items, batch.encoded.size())},
                       .payload = queue_record_head({client, batch.encoded})};
  const bool is_shared = has_own_memory(batch);
  record.memory = is_shared ? batch.memory : std::make_shared<std::string>(batch.encoded);
  record.shared = is_shared ? batch.encoded : *record.memory;
  note_record(record.header.sequence, batch);
  if (is_bypassing || comes_again_if_refused(batch)) {
    Awaited& awaited = awaited_.at(record.header.sequence);
    awaited.uncounted_items = batch.items;
    awaited.is_bypassing = is_bypassing;
  } else {
    options_.observer.accepted(options_.signal, batch.items);
  }
  outlet.sender->send_unqueued(std::move(record));
}

// Updates the metrics. Returns what waits for the output that is furthest ahead.
queue::ReaderStats SignalQueue::measure() {
  if (!log_) return {};
  std::optional<queue::ReaderStats> shortest;
  uint64_t items = 0;
  for (const Outlet& outlet : outlets_) {
    queue::ReaderStats own = log_->reader_stats(outlet.key);
    own.records_pending += own.pending[record_joined_count] + batcher_->gathered().records_pending;
    own.pending = own.pending + batcher_->gathered().pending;
    items += own.pending[record_items_count];
    if (!shortest || own.records_pending < shortest->records_pending) shortest = own;
  }
  if (!shortest) shortest.emplace();
  gauges_->size = static_cast<double>(queue_size_of(settings_.queue, *shortest));
  gauges_->items = static_cast<double>(items);
  return *shortest;
}

void SignalQueue::admit_blocked() {
  while (!blocked_.empty() && check_room(blocked_.front().batch)) {
    blocked_bytes_ -= blocked_.front().encoded->size();
    add(blocked_.front().batch);
    blocked_.pop_front();
  }
  measure();
}

bool SignalQueue::refused(uint64_t sequence, const Refusal& refusal) {
  const MutexLock lock(mutex_);
  const auto found = awaited_.find(sequence);
  if (found == awaited_.end()) return false;
  Awaited& awaited = found->second;
  awaited.delivery->fail(refusal);
  const bool is_given_back = awaited.is_bypassing || (awaited.tries_again && !refusal.is_permanent);
  if (is_given_back) awaited.uncounted_items = 0;
  return is_given_back;
}

void SignalQueue::settled(uint64_t sequence) {
  decltype(awaited_)::node_type done;  // Let go of without the lock: its source goes on from there.
  const MutexLock lock(mutex_);
  done = awaited_.extract(sequence);
  if (done && done.mapped().uncounted_items > 0)
    options_.observer.accepted(options_.signal, done.mapped().uncounted_items);
  admit_blocked();
}

void SignalQueue::dropped() {
  const MutexLock lock(mutex_);
  std::erase_if(awaited_, [this](const auto& each) {
    mutex_.assume_held();
    if (each.first >= first_unqueued || !log_->is_finished(each.first)) return false;
    each.second.delivery->fail({.message = "the sending queue has lost the request"});
    return true;
  });
  admit_blocked();
}

// No coroutine, so that requests can be sent directly from the call on.
Task<> SignalQueue::run(StopToken stop) {
  const MutexLock lock(mutex_);
  is_stopping_ = false;
  const StopToken over = running_.emplace().get_token();
  start_outlets();
  if (write_behind_) tasks_.spawn(outgoing::WriteBehind::run(write_behind_, over));
  tasks_.spawn(close_batches(over));
  return serve(std::move(stop));
}

Task<> SignalQueue::close_batches(StopToken stop) {
  while (!stop.stop_requested()) {
    std::optional<SteadyTime> due;
    StopToken reconfigured;
    {
      const MutexLock lock(mutex_);
      if (batcher_) due = batcher_->close_due();
      reconfigured = reconfigured_.get_token();
    }
    const EitherStop either(reconfigured, stop);
    co_await (due ? options_.clock.sleep_until(*due, either.token()) : batch_opened_.wait(stop));
  }
}

void SignalQueue::tidy() {
  const MutexLock lock(mutex_);
  if (!log_) return;
  const bool was_unusable = !log_->check_folder();
  // Requests that wait in memory are offered to the disk.
  if (was_unusable || log_->bytes_in_memory() > 0) log_->tidy();
  if (was_unusable && log_->check_folder() && options_.outages) options_.outages->ended(this);
  if (std::exchange(was_used_, false)) {
    disk_bytes_max_ =
        outgoing::queue_bytes_max(*options_.files, log_->folder(), log_->stats().bytes);
  } else {
    batcher_->release_files();
  }
  admit_blocked();
}

Task<> SignalQueue::serve(StopToken stop) {
  Event never;
  while (co_await never.wait(stop, tidy_interval) != Wake::stopped) tidy();
  TaskGroup draining(options_.executor);
  {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
    if (batcher_) batcher_->close_all();
    for (const Outlet& outlet : outlets_)
      draining.spawn(outgoing::Sender::drain(outlet.sender, outgoing::Sender::drain_time_default));
  }
  co_await draining.join();
  {
    const MutexLock lock(mutex_);
    for (Outlet& outlet : outlets_) std::exchange(outlet.stop, std::nullopt)->request_stop();
    std::exchange(running_, std::nullopt)->request_stop();
  }
  co_await tasks_.join();
  give_back();
}

// Called when the queue ends. Whoever holds a delivery keeps the telemetry and sends it again; the
// rest goes to the disk, even beyond the limit.
void SignalQueue::give_back() {
  std::deque<Blocked> blocked;  // Both are let go of without the lock.
  std::map<uint64_t, Awaited> awaited;
  const MutexLock lock(mutex_);
  blocked.swap(blocked_);
  blocked_bytes_ = 0;
  for (const Blocked& each : blocked)
    each.batch.delivery ? each.batch.delivery->fail(stop_refusal()) : add(each.batch);
  if (batcher_) batcher_->close_all();
  if (log_) log_->write_borrowed();
  awaited.swap(awaited_);
  for (const auto& [sequence, each] : awaited) each.delivery->fail(stop_refusal());
}

bool SignalQueue::is_empty() const {
  const MutexLock lock(mutex_);
  return blocked_.empty() && !(batcher_ && batcher_->has_open()) &&
         std::ranges::all_of(outlets_, [](const Outlet& outlet) {
           return outlet.sender->records_pending() + outlet.sender->requests_under_way() == 0;
         });
}

void SignalQueue::discard() {
  const MutexLock lock(mutex_);
  for (const Outlet& outlet : outlets_) outlet.sender->set_queues({});
  batcher_.reset();
  write_behind_.reset();
  log_.reset();
  if (options_.outages) options_.outages->ended(this);
  if (const auto removed = folder().destroy(); !removed)
    options_.logger.warn("can't remove a sending queue", {{"err", removed.error().message()}});
}

}  // namespace alloy::otelcol
