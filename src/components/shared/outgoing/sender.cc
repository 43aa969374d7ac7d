#include "components/shared/outgoing/sender.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

constexpr Duration unreadable_pause = 1s;
constexpr Duration drain_poll = 20ms;
// No request starts in this last part of a drain. A cancelled request may still arrive, and the
// next run would send it again.
constexpr Duration last_answers_time = 2s;
// A sender that has nothing to do for this long gives its buffers back.
constexpr Duration idle_time = 5s;
// The sender yields to other tasks after this many reads, as when it skips a failing tenant's
// records.
constexpr int reads_in_a_row_max = 64;
// Up to this many waiting records are normal even when one request at a time keeps up.
constexpr uint64_t everyday_records_max = 8;
constexpr size_t bytes_under_way_max = size_t{64} << 20;

}  // namespace

Sender::Sender(Options options, std::string key)
    : options_(std::move(options)),
      health_(options_.clock, options_.logger, options_.outages),
      tasks_(options_.executor),
      key_(std::move(key)) {}

void Sender::set_destination(std::shared_ptr<const Transport> destination) {
  const MutexLock lock(mutex_);
  concurrency_.set_range(destination->concurrency);
  schedule_.end_pauses(options_.clock.steady());
  // The old transport is destroyed outside the lock, because its metrics lock the registry.
  transport_.swap(destination);
  changed_->notify();
}

std::shared_ptr<const Transport> Sender::transport() const {
  const MutexLock lock(mutex_);
  return transport_;
}

void Sender::set_queues(const std::vector<std::shared_ptr<queue::Log>>& queues) {
  std::vector<QueuePointer> next;
  const MutexLock lock(mutex_);
  for (const auto& log : queues) {
    // The sender may have finished a log since the list was made, and would wait for it for ever.
    if (log != queues.back() && !log->has_reader(key_)) continue;
    const auto known = std::ranges::find(queues_, log, &SentQueue::log);
    const bool is_valid =
        known != queues_.end() && !((*known)->reader && (*known)->reader->is_removed());
    next.push_back(is_valid ? *known : std::make_shared<SentQueue>(log));
    if (known != queues_.end()) next.back()->counted_drops = (*known)->counted_drops;
  }
  queues_.swap(next);
  is_held_ = false;
  changed_->notify();
}

void Sender::hold() {
  const MutexLock lock(mutex_);  // No reader is opened after the return.
  is_held_ = true;
}

void Sender::set_horizon(TenantTimes horizon) {
  const MutexLock lock(mutex_);
  schedule_.set_horizon(std::move(horizon));
  changed_->notify();
}

bool Sender::is_at_horizon() const {
  const MutexLock lock(mutex_);
  return schedule_.is_at_horizon();
}

Backlogs Sender::backlogs() const {
  const uint64_t open = records_pending();
  const MutexLock lock(mutex_);
  Backlogs all = schedule_.backlogs();
  if (open > in_schedule_) all[std::nullopt] = {last_read_ms_, schedule_.deliveries()};
  return all;
}

Task<Answer> Sender::probe(std::string tenant, StopToken stop) const {
  const auto way = transport();
  queue::Record nothing;
  std::shared_ptr<void> progress;
  try {
    co_return co_await way->send({.record = &nothing,
                                  .clock = &options_.clock,
                                  .progress = &progress,
                                  .is_empty = true,
                                  .tenant = tenant},
                                 std::move(stop));
  } catch (const std::bad_alloc&) {
    co_return Answer{};
  }
}

void Sender::set_key(std::string key) {
  const MutexLock lock(mutex_);
  key_ = std::move(key);
  changed_->notify();
}

void Sender::send_unqueued(queue::Record record) {
  auto request = std::make_shared<Request>();
  request->record = std::move(record);
  watch(*request);
  const MutexLock lock(mutex_);
  ++unqueued_stats_.records_pending;
  unqueued_stats_.pending = unqueued_stats_.pending + request->record.header.info.total();
  ++in_schedule_;
  schedule_.add(std::move(request));
  changed_->notify();
}

queue::ReaderStats Sender::queued() const {
  const MutexLock lock(mutex_);
  queue::ReaderStats sum;
  for (const QueuePointer& source : queues_) {
    const queue::ReaderStats own = source->log->reader_stats(key_);
    sum.pending = sum.pending + own.pending;
    sum.records_pending += own.records_pending;
  }
  return sum;
}

queue::ReaderStats Sender::stats() const {
  const queue::ReaderStats in_logs = queued();
  const MutexLock lock(mutex_);
  return {.pending = in_logs.pending + unqueued_stats_.pending,
          .records_pending = in_logs.records_pending + unqueued_stats_.records_pending};
}

queue::ReaderStats Sender::held_up_beside(const std::string& tenant) const {
  const MutexLock lock(mutex_);
  return schedule_.held_up_beside(tenant);
}

size_t Sender::requests_allowed() const {
  const MutexLock lock(mutex_);
  return concurrency_.limit();
}

size_t Sender::requests_under_way() const {
  const MutexLock lock(mutex_);
  return under_way_;
}

bool Sender::is_failing() const {
  const MutexLock lock(mutex_);
  return schedule_.has_failed_request();
}

bool Sender::is_retrying(const std::string& tenant) const {
  const MutexLock lock(mutex_);
  return schedule_.is_retrying(tenant);
}

std::optional<Duration> Sender::answer_time() const {
  const MutexLock lock(mutex_);
  return concurrency_.answer_time();
}

Task<> Sender::run(std::shared_ptr<Sender> self, StopToken stop) {
  co_await self->dispatch(stop);
  co_await self->tasks_.join();
  self->end_run();
}

Task<> Sender::dispatch(StopToken stop) {
  Duration timeout = Duration::max();
  while (!stop.stop_requested()) {
    Result<bool> has_read = true;
    SteadyTime due = SteadyTime::max();
    for (int i = 0; i < reads_in_a_row_max && has_read.value_or(false); ++i) {
      due = start_ready(stop);
      has_read = read_next();
    }
    count_drops();
    due = std::min(due, look_after_health());
    if (!has_read) {
      options_.logger.error("cannot read the queue", {{"err", has_read.error()}});
      co_await options_.clock.sleep(unreadable_pause, stop);
      continue;
    }
    if (const MutexLock lock(mutex_);
        due < (alarms_.empty() ? SteadyTime::max() : *alarms_.begin()))
      tasks_.spawn(wake_at(*alarms_.insert(due).first, stop));
    if (*has_read) changed_->notify();
    const Wake wake = co_await changed_->wait(stop, timeout);
    timeout = wake == Wake::elapsed ? Duration::max() : idle_time;
    if (wake != Wake::elapsed) continue;
    std::string().swap(scratch_);
    const MutexLock lock(mutex_);
    for (const QueuePointer& source : queues_)
      if (source->reader) source->reader->release_buffers();
  }
}

// An Event's timeout can't use the fake clock of a test, so this task sleeps and notifies it.
Task<> Sender::wake_at(SteadyTime time, StopToken stop) {
  co_await options_.clock.sleep_until(time, std::move(stop));
  const MutexLock lock(mutex_);
  alarms_.erase(time);
  changed_->notify();
}

// Returns when the next request is due.
SteadyTime Sender::start_ready(const StopToken& stop) {
  const SteadyTime now = options_.clock.steady();
  const MutexLock lock(mutex_);
  while (now < attempts_until_) {
    Schedule::Next next = schedule_.next_unqueued(now);
    std::optional<Room> room = Room();
    if (!next.request) {
      if (is_held_ || under_way_ >= concurrency_.limit()) return next.due;
      const SteadyTime due = next.due;
      next = schedule_.next_queued(now);
      if (!next.request) return std::min(due, next.due);
      if (room = find_room(*next.request); !room) return due;
    }
    schedule_.begin(*next.request, now);
    ++under_way_;
    bytes_under_way_ += room->bytes;
    tasks_.spawn(deliver(std::move(next.request), *room, stop));
  }
  return SteadyTime::max();
}

// One request is always allowed, or full memory could never drain. Further requests must leave a
// quarter of the memory to the rest of the program.
std::optional<Sender::Room> Sender::find_room(const Request& request) {
  Room room{.bytes = request.record.header.payload_bytes};
  const bool is_alone = under_way_ == 0;
  if (!is_alone && bytes_under_way_ + room.bytes > bytes_under_way_max) return std::nullopt;
  MemoryBudget* const memory = options_.memory;
  if (memory == nullptr || memory->limit() == 0) return room;
  // Transports halve, convert and compress the payload. At a start, all senders see the same free
  // memory, so only the reservations keep them within it.
  constexpr size_t copies = 5;
  const size_t wanted = copies * room.bytes;
  const bool fits = memory->room() > copies * (bytes_under_way_ + room.bytes) + memory->limit() / 4;
  if (fits && memory->reserve(wanted)) room.reserved = wanted;
  return room.reserved == wanted || is_alone ? std::optional(room) : std::nullopt;
}

// Returns the time of the next health check.
SteadyTime Sender::look_after_health() {
  const SteadyTime now = options_.clock.steady();
  if (next_look_ && now < *next_look_) return *next_look_;
  const queue::ReaderStats open = stats();
  const bool is_waiting = open.records_pending > 0;
  if (is_at_horizon()) health_.note_cause("older data of another node has to go first");
  if (next_look_)
    health_.look(is_waiting ? std::optional(open.pending[0]) : std::nullopt, *transport());
  next_look_.reset();
  if (is_waiting || health_.is_in_trouble()) next_look_ = now + EndpointHealth::look_interval;
  return next_look_.value_or(SteadyTime::max());
}

// Returns false if there is nothing to read for now.
Result<bool> Sender::read_next() {
  if (place_next()) return true;
  for (size_t i = 0;; ++i) {
    MutexLock lock(mutex_);
    if (is_held_) return false;
    // Every log needs an open reader, because dropped records are counted through it.
    for (const QueuePointer& each : queues_)
      if (!each->reader && each->log->has_reader(key_))
        each->reader = each->log->reader(key_, changed_);
    if (i >= queues_.size() || !schedule_.wants_more(concurrency_.limit())) return false;
    const QueuePointer source = queues_[i];
    const bool is_last = i + 1 == queues_.size();
    // The reader was just renamed, and set_key() will follow.
    if (!source->reader) return false;
    lock.unlock();
    TRY(const bool has_read, read_from(source));
    if (has_read) return true;
    if (!is_last) finish_if_sent(source);
    lock.lock();
    // A log was removed from the list, so the loop restarts in order not to skip the next.
    if (i >= queues_.size() || queues_[i] != source) return true;
  }
}

Result<bool> Sender::read_from(const QueuePointer& source) {
  const std::shared_ptr<queue::Reader> reader = source->reader;  // Only this task sets the reader.
  std::optional<queue::Record> record;
  try {
    TRY(record, reader->next(large_request_bytes()));
  } catch (const std::bad_alloc&) {
    return fail("there is no memory for the next request");
  }
  if (!record) return false;
  record->log = source->log.get();
  const auto way = transport();
  if (record->header.payload_bytes == 0) {
    reader->acknowledge(record->header.sequence);
    way->listener().on_settled(*record);
    return true;
  }
  auto request = std::make_shared<Request>();
  request->source = source;
  request->reader = reader;
  request->record = *std::move(record);
  request->is_loaded = !request->record.payload.empty() || !request->record.shared.empty();
  watch(*request);
  if (request->is_loaded)
    request->tenant = way->listener().tenant(request->record);
  else
    find_tenant_of_large(*request);
  request->is_ordered = way->keeps_order && request->record.header.info.lanes > 0;
  MutexLock lock(mutex_);
  ++source->requests;
  ++in_schedule_;
  last_read_ms_ = request->record.header.appended_at;
  schedule_.add(request);
  const bool is_parked = !request->is_loaded;
  lock.unlock();
  // Writing the records to disk spares their source from waiting out the outage.
  if (is_parked) source->log->write_borrowed();
  return true;
}

// Returns false if no parked request is due.
bool Sender::place_next() {
  MutexLock lock(mutex_);
  const RequestPointer request = schedule_.next_to_place(concurrency_.limit());
  if (!request) return false;
  const bool may_overlap =
      request->is_ordered && concurrency_.limit() > 1 && !schedule_.is_down(request->tenant);
  lock.unlock();
  // Decoding a record for its order keys costs CPU time, which only pays off with a backlog.
  if (may_overlap && records_pending() > everyday_records_max) find_order_keys(*request);
  const MutexLock again(mutex_);
  schedule_.place(*request);
  return true;
}

// A log also drops records while the sender is stuck and reads nothing.
void Sender::count_drops() {
  std::array<queue::Counts, queue::drop_reasons> fresh = {};
  MutexLock lock(mutex_);
  for (const QueuePointer& source : queues_) {
    if (!source->reader) continue;
    const auto counted = std::exchange(source->counted_drops, source->reader->dropped());
    for (size_t i = 0; i < fresh.size(); ++i)
      fresh[i] = fresh[i] + (source->counted_drops[i] - counted[i]);
  }
  lock.unlock();
  for (size_t i = 0; i < queue::drop_reasons; ++i) {
    if (fresh[i] == queue::Counts{}) continue;
    transport()->listener().on_dropped(static_cast<queue::DropReason>(i), fresh[i]);
  }
}

// This is called for a log that takes no more records and has been read to its end.
void Sender::finish_if_sent(const QueuePointer& source) {
  count_drops();
  MutexLock lock(mutex_);
  if (is_held_ || source->requests > 0 || queues_.empty() || source == queues_.back() ||
      std::erase(queues_, source) == 0)
    return;
  const std::string key = key_;
  lock.unlock();
  if (options_.finish) options_.finish(source->log, key);
  lock.lock();
  // set_queues() may have put the log back before its reader was removed.
  if (!source->log->has_reader(key))
    std::erase_if(queues_, [&](const QueuePointer& each) { return each->log == source->log; });
  changed_->notify();  // The sender can now read its next log.
}

// A request in flight may still arrive, and the next run would send it again. So no request may
// start once this has returned true.
bool Sender::is_drained() {
  const uint64_t open = records_pending();
  const SteadyTime now = options_.clock.steady();
  const MutexLock lock(mutex_);
  if (under_way_ > 0) return false;
  const bool has_read_all = open <= in_schedule_ || !schedule_.wants_more(concurrency_.limit());
  if (open > 0 && now < attempts_until_ && !(has_read_all && schedule_.has_given_up(now)))
    return false;
  attempts_until_ = SteadyTime::min();
  return true;
}

Task<> Sender::drain(std::shared_ptr<Sender> self, Duration time) {
  Clock& clock = self->options_.clock;
  const SteadyTime retry_until =
      self->options_.grace != nullptr ? self->options_.grace->end() : SteadyTime::min();
  const SteadyTime begin = clock.steady();
  const SteadyTime end = std::max(begin + time, retry_until);
  // The clock of a test may stand still, so real time limits the wait as well.
  const SteadyTime real_end = real_clock().steady() + (end - begin);
  {
    const MutexLock lock(self->mutex_);
    self->attempts_until_ = end - std::min(last_answers_time, time / 2);
    self->schedule_.hurry(begin, retry_until);
    self->changed_->notify();
  }
  while (clock.steady() < end && real_clock().steady() < real_end && !self->is_drained())
    co_await self->request_ended_.wait({}, drain_poll);
  const auto transport = self->transport();
  if (const size_t open = self->requests_under_way(); open > 0 && self->records_pending() > 0) {
    self->options_.logger.warn("stopping without an answer to requests, which may arrive twice",
                               {{"url", transport->shown_url}, {"requests", open}});
  }
  if (const queue::ReaderStats left = self->stats(); left.records_pending > 0) {
    self->options_.logger.warn(
        "stopping with unsent data, which the next start sends if the storage folder is kept",
        {{"url", transport->shown_url},
         {"waiting", fmt::format("{} {}", left.pending[0], transport->items_name)}});
  }
}

bool Sender::has_unqueued() const {
  const MutexLock lock(mutex_);
  return unqueued_stats_.records_pending > 0;
}

Task<> Sender::retire(std::shared_ptr<Sender> self, StopSource run) {
  const SteadyTime end = real_clock().steady() + drain_time_default;
  {
    const MutexLock lock(self->mutex_);
    const SteadyTime now = self->options_.clock.steady();
    self->attempts_until_ = now + drain_time_default - last_answers_time;
    self->schedule_.hurry(now, self->attempts_until_);
    self->changed_->notify();
  }
  while (real_clock().steady() < end && !run.stop_requested() &&
         (!self->is_held_ || self->has_unqueued() || self->requests_under_way() > 0) &&
         !self->is_drained())
    co_await self->request_ended_.wait({}, drain_poll);
  if (self->has_unqueued()) {
    self->options_.logger.warn(
        "a replaced destination hasn't confirmed its last requests, so their sources get them back",
        {{"url", self->transport()->shown_url}});
  }
  run.request_stop();
}

void Sender::end_run() {
  count_drops();
  MutexLock lock(mutex_);
  const std::vector<QueuePointer> queues = queues_;
  const Schedule left = std::exchange(schedule_, {});
  unqueued_stats_ = {};
  in_schedule_ = 0;
  schedule_.set_horizon(left.horizon());
  attempts_until_ = SteadyTime::max();
  lock.unlock();
  for (const RequestPointer& request : left.unqueued()) abandon_unqueued(*request);
  for (const QueuePointer& source : queues) {
    source->log->write_borrowed();
    if (!source->reader) continue;
    source->reader->close();
    const MutexLock again(mutex_);
    source->reader.reset();
    source->requests = 0;
  }
  health_.reset();
}

}  // namespace alloy::outgoing
