#include "components/shared/outgoing/sender.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

constexpr Duration unreadable_pause = 1s;
constexpr Duration drain_poll = 20ms;
// No request begins in this last part of a drain. One that is cut off may arrive all the same, and
// the next run would send it again.
constexpr Duration last_answers_time = 2s;
// A sender that has nothing to do for this long gives its buffers back.
constexpr Duration idle_time = 5s;
// Reading past the records of a limited tenant lets other tasks run after this many.
constexpr int reads_in_a_row_max = 64;
// So many records wait for a moment now and then, although one request at a time keeps up.
constexpr uint64_t everyday_records_max = 8;

}  // namespace

Sender::Sender(Options options, std::string key)
    : options_(std::move(options)),
      endpoint_health_(options_.clock, options_.logger, options_.outages),
      tasks_(options_.executor),
      key_(std::move(key)) {}

void Sender::set_destination(std::shared_ptr<const Transport> destination) {
  {
    const MutexLock lock(mutex_);
    concurrency_.set_range(destination->concurrency);
    slots_.set_limit(concurrency_.limit());
  }
  endpoint_health_.set_transport(std::move(destination));
}

void Sender::set_store(std::shared_ptr<QueueStore> store) {
  const MutexLock lock(mutex_);
  store_ = std::move(store);
}

void Sender::set_queues(const std::vector<std::shared_ptr<queue::Log>>& queues) {
  std::vector<QueuePointer> next;
  const MutexLock lock(mutex_);
  for (const auto& log : queues) {
    const auto known = std::ranges::find(queues_, log, &SentQueue::log);
    next.push_back(known != queues_.end() ? *known : std::make_shared<SentQueue>(log));
  }
  queues_.swap(next);
  changed_->notify();
}

void Sender::set_key(std::string key) {
  const MutexLock lock(mutex_);
  key_ = std::move(key);
  changed_->notify();
}

void Sender::send_unqueued(queue::Record record) {
  auto request = std::make_shared<Request>();
  request->record = std::move(record);
  const MutexLock lock(mutex_);
  ++unqueued_stats_.records_pending;
  unqueued_stats_.pending = unqueued_stats_.pending + request->record.header.info.total();
  unqueued_.push_back(std::move(request));
  changed_->notify();
}

queue::ReaderStats Sender::stats() const {
  const MutexLock lock(mutex_);
  queue::ReaderStats sum = unqueued_stats_;
  for (const QueuePointer& source : queues_) {
    const queue::ReaderStats own = source->log->reader_stats(key_);
    sum.pending = sum.pending + own.pending;
    sum.records_pending += own.records_pending;
  }
  return sum;
}

uint64_t Sender::records_set_aside() const {
  const MutexLock lock(mutex_);
  return order_.limited_requests();
}

size_t Sender::requests_allowed() const {
  const MutexLock lock(mutex_);
  return concurrency_.limit();
}

std::optional<Duration> Sender::answer_time() const {
  const MutexLock lock(mutex_);
  return concurrency_.answer_time();
}

Task<> Sender::run(std::shared_ptr<Sender> self, StopToken stop) {
  const auto waiting = [sender = self.get()]() -> std::optional<uint64_t> {
    const queue::ReaderStats open = sender->stats();
    return open.records_pending > 0 ? std::optional(open.pending[0]) : std::nullopt;
  };
  self->tasks_.spawn(self->endpoint_health_.watch(waiting, stop));
  co_await self->dispatch(stop);
  co_await self->tasks_.join();
  self->end_run();
}

Task<> Sender::dispatch(StopToken stop) {
  Duration timeout = Duration::max();
  while (!stop.stop_requested()) {
    Result<bool> has_read = true;
    for (int i = 0; i < reads_in_a_row_max && has_read.value_or(false); ++i) {
      start_ready(stop);
      has_read = read_next();
    }
    count_drops();
    if (!has_read) {
      options_.logger.error("cannot read the queue", {{"err", has_read.error()}});
      co_await options_.clock.sleep(unreadable_pause, stop);
      continue;
    }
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

void Sender::start_ready(const StopToken& stop) {
  const bool has_given_up = endpoint_health_.has_given_up();
  const auto start = [&](RequestPointer request) {
    request->become(Request::State::sending);
    tasks_.spawn(deliver(std::move(request), stop));
  };
  const MutexLock lock(mutex_);
  for (RequestPointer& request : std::exchange(unqueued_, {})) {
    slots_.enter_at_once();
    start(std::move(request));
  }
  while (!has_given_up && repeated_ == 0 && order_.has_ready() && slots_.enter())
    start(order_.take_ready());
}

// Returns false if there is nothing to read for now.
Result<bool> Sender::read_next() {
  if (place_parked()) return true;
  for (size_t i = 0;; ++i) {
    MutexLock lock(mutex_);
    if (i >= queues_.size() || !order_.wants_more(concurrency_.limit())) return false;
    const QueuePointer source = queues_[i];
    const bool is_last = i + 1 == queues_.size();
    if (!source->reader) {
      // The reader has been renamed or removed just now; the sender is about to hear of it.
      if (!source->log->has_reader(key_)) continue;
      source->reader = source->log->reader(key_, changed_);
    }
    lock.unlock();
    TRY(const bool has_read, read_from(source));
    if (has_read) return true;
    if (!is_last) finish_if_sent(source);
  }
}

Result<bool> Sender::read_from(const QueuePointer& source) {
  const std::shared_ptr<queue::Reader> reader = source->reader;  // Only this task sets it.
  TRY(auto record, reader->next());
  if (!record) return false;
  if (record->header.payload_bytes == 0) {
    reader->acknowledge(record->header.sequence);
    endpoint_health_.way().transport->listener().on_settled(record->header.sequence);
    return true;
  }
  const auto transport = endpoint_health_.way().transport;
  auto request = std::make_shared<Request>();
  request->source = source;
  request->reader = reader;
  request->record = *std::move(record);
  request->tenant = transport->listener().tenant(request->record);
  request->is_ordered = transport->keeps_order && request->record.header.info.lanes > 0;
  MutexLock lock(mutex_);
  ++source->requests;
  if (order_.park_if_limited(request)) return true;
  const bool may_overlap = request->is_ordered && concurrency_.limit() > 1;
  lock.unlock();
  // Looking into a record costs CPU time, which only a backlog is worth.
  if (may_overlap && records_pending() > everyday_records_max)
    request->order_keys = transport->listener().order_keys(request->record, scratch_);
  const MutexLock again(mutex_);
  order_.add(std::move(request));
  return true;
}

// Returns false if no request of a limited tenant is due.
bool Sender::place_parked() {
  MutexLock lock(mutex_);
  const size_t at_once = concurrency_.limit();
  const RequestPointer request = order_.next_parked(at_once);
  lock.unlock();
  if (!request) return false;
  // If it can't be read, its lane decides, and its courier will find out why.
  if (at_once > 1) {
    const auto found =
        request->reader->again(request->record.header.sequence, request->record.offset);
    if (found && *found)
      request->order_keys =
          endpoint_health_.way().transport->listener().order_keys(**found, scratch_);
  }
  const MutexLock again(mutex_);
  order_.place_parked(request->tenant);
  return true;
}

// A queue also drops records while the sender is stuck and reads nothing.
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
    endpoint_health_.way().transport->listener().on_dropped(static_cast<queue::DropReason>(i),
                                                            fresh[i]);
  }
}

// Called for a queue that takes no more records and has been read to its end.
void Sender::finish_if_sent(const QueuePointer& source) {
  count_drops();
  MutexLock lock(mutex_);
  if (source->requests > 0 || source == queues_.back() || std::erase(queues_, source) == 0) return;
  const auto store = store_;
  const std::string key = key_;
  lock.unlock();
  if (store) store->finish(source->log, key);
  changed_->notify();  // The next queue has moved up.
}

Task<> Sender::deliver(RequestPointer request, StopToken stop) {
  const queue::Counts counts = request->record.header.info.total();
  RequestRetrier retrier({options_.clock, options_.logger, endpoint_health_, slots_, *this},
                         *request);
  const bool is_settled = co_await retrier.run(std::move(stop));
  const bool has_slot = request->has_slot();
  if (is_settled) {
    settle(*request);
  } else if (!request->source) {
    abandon_unqueued(*request);
  }
  if (!request->source) {
    const MutexLock lock(mutex_);
    ASSERT(unqueued_stats_.records_pending > 0);
    --unqueued_stats_.records_pending;
    unqueued_stats_.pending = unqueued_stats_.pending - counts;
  }
  if (has_slot) slots_.leave();
  request_ended_.notify();
}

void Sender::settle(Request& request) {
  request.become(Request::State::settled);
  const uint64_t sequence = request.record.header.sequence;
  // The source of a shared payload looks whether it can use the memory again when it is told.
  request.record.memory.reset();
  request.progress.reset();
  if (request.source) {
    if (request.record.shared.empty()) request.reader->reuse(std::move(request.record.payload));
    request.reader->acknowledge(sequence);
    const MutexLock lock(mutex_);
    ASSERT(request.source->requests > 0);
    --request.source->requests;
    if (request.is_repeated) --repeated_;
    order_.let_pass(request);
    if (order_.has_ready() || request.is_ordered || queues_.size() > 1) changed_->notify();
  }
  endpoint_health_.way().transport->listener().on_settled(sequence);
}

void Sender::abandon_unqueued(Request& request) {
  const auto transport = endpoint_health_.way().transport;
  const Answer answer{.verdict = Answer::Verdict::stopped, .error = "the component has stopped"};
  transport->listener().on_refused(request.record, answer);
  for (const queue::Record& part : request.later_parts)
    transport->listener().on_refused(part, answer);
  transport->listener().on_settled(request.record.header.sequence);
}

Concurrency::Attempt Sender::begin_attempt(const Request& request) {
  const size_t bytes = request.record.payload.size() + request.record.shared.size();
  const SteadyTime now = options_.clock.steady();
  const MutexLock lock(mutex_);
  return concurrency_.begin(now, slots_.taken(), bytes);
}

void Sender::end_attempt(const Concurrency::Attempt& attempt, const Answer& answer) {
  const SteadyTime now = options_.clock.steady();
  const uint64_t pending = records_pending();
  const MutexLock lock(mutex_);
  const size_t before = concurrency_.limit();
  if (answer.verdict == Answer::Verdict::delivered) {
    concurrency_.delivered(attempt, now, pending - std::min<uint64_t>(pending, slots_.taken()));
  } else if (answer.verdict == Answer::Verdict::try_again) {
    using enum Concurrency::Failure;
    concurrency_.failed(attempt, answer.is_limited ? rate_limit : other);
  }
  if (concurrency_.limit() != before) slots_.set_limit(concurrency_.limit());
}

void Sender::let_pass(Request& request) {
  const MutexLock lock(mutex_);
  order_.let_pass(request);
  if (order_.has_ready()) changed_->notify();
}

void Sender::hold_back_for(Request& request) {
  const MutexLock lock(mutex_);
  if (!std::exchange(request.is_repeated, true)) ++repeated_;
}

bool Sender::limit_tenant(const Request& request, Duration wait) {
  MutexLock lock(mutex_);
  const RequestOrder::Limit limit = order_.limit(request.tenant);
  lock.unlock();
  if (limit == RequestOrder::Limit::begins) {
    options_.logger.warn("The endpoint limits a tenant, whose data waits",
                         {{"url", endpoint_health_.way().transport->shown_url},
                          {"tenant", request.tenant},
                          {"retry_after", wait}});
    changed_->notify();
  }
  return limit != RequestOrder::Limit::no_room;
}

// A request under way may still arrive, and would be sent again by the next run.
bool Sender::is_drained(bool waits_for_tenants) const {
  if (endpoint_health_.has_given_up()) return slots_.taken() == 0;
  const uint64_t open = records_pending();
  return open == 0 || (!waits_for_tenants && open <= records_set_aside() && slots_.taken() == 0);
}

Task<> Sender::drain(std::shared_ptr<Sender> self, Duration time) {
  Clock& clock = self->options_.clock;
  const SteadyTime retry_until =
      self->options_.grace != nullptr ? self->options_.grace->end() : SteadyTime::min();
  const SteadyTime begin = clock.steady();
  const SteadyTime end = std::max(begin + time, retry_until);
  // The time also runs out beside a clock that stands still.
  const SteadyTime real_end = real_clock().steady() + (end - begin);
  self->endpoint_health_.hurry(retry_until, end - std::min(last_answers_time, time / 2));
  while (clock.steady() < end && real_clock().steady() < real_end &&
         !self->is_drained(clock.steady() < retry_until)) {
    co_await self->request_ended_.wait({}, drain_poll);
  }
  const auto transport = self->endpoint_health_.way().transport;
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

void Sender::end_run() {
  count_drops();
  MutexLock lock(mutex_);
  const auto unqueued = std::exchange(unqueued_, {});
  const std::vector<QueuePointer> queues = queues_;
  const RequestOrder left = std::exchange(order_, {});
  unqueued_stats_ = {};
  repeated_ = 0;
  lock.unlock();
  for (const RequestPointer& request : unqueued) abandon_unqueued(*request);
  for (const QueuePointer& source : queues) {
    source->log->write_borrowed();
    if (!source->reader) continue;
    source->reader->close();
    const MutexLock again(mutex_);
    source->reader.reset();
    source->requests = 0;
  }
  endpoint_health_.reset();
}

}  // namespace alloy::outgoing
