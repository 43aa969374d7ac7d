// Takes batches into the queue of one signal, and answers the sources that wait for them.
#include <algorithm>
#include <utility>

#include "base/contains.h"
#include "base/memory/memory_share.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/batches/batcher.h"
#include "components/otelcol/shared/exporting/queue_bypass.h"
#include "components/otelcol/shared/exporting/queue_room.h"
#include "components/otelcol/shared/exporting/removed_batches.h"
#include "components/otelcol/shared/exporting/resource_groups.h"
#include "components/otelcol/shared/exporting/signal_queue.h"
#include "components/shared/outgoing/write_behind.h"
#include "signals/otlp/pieces.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {
namespace {

using Source = outgoing::DurableQueue::Source;

// Once blocked requests hold this many bytes, further ones are refused, whatever the settings say.
constexpr size_t blocked_bytes_max = size_t{64} << 20;
// A buffering processor stops producing when this much data waits for each of its outputs.
constexpr uint64_t held_bytes_max = uint64_t{256} << 20;
// Requests that bypass the queue wait in memory. They may be far larger than what was pushed, and
// stay when their clients leave.
constexpr uint64_t unqueued_bytes_max = uint64_t{512} << 20;

Refusal stop_refusal() { return {.message = "the exporter has stopped"}; }

bool is_from_store(const otlp::Batch& batch) {
  return batch.is_stored || (batch.delivery && batch.delivery->is_stored());
}

// The few requests that another source has just stored are no backlog.
bool is_backlog(const outgoing::Sender& sender, const queue::Log& log) {
  return sender.is_failing() || sender.queued().records_pending > log.stats().records_appended;
}

// A source that tracks which branches of a delivery failed will retry, just as a queue does.
Waiter waiter_for(const otlp::Batch& batch) {
  if (bypasses_queues(batch)) return Waiter::failover;
  return is_from_store(batch) || batch.delivery->follows_branches() ? Waiter::queue
                                                                    : Waiter::client;
}

// Adds a destination within the backend (a topic, say) to an encoded client, in a field that
// decode_client() skips. The default is added too, or check_room() would blame the client for its
// outage.
std::string with_place(std::string client, const std::vector<std::string>& values) {
  constexpr uint32_t place_field = 3;
  std::string place;
  for (const std::string& value : values)
    protobuf::append_varint_field(place, place_field, queue::checksum(value));
  protobuf::append_bytes_field(client, place_field, place);
  return client;
}

// Each piece of the batch has its own memory, which `take` may share.
void take_pieces(const otlp::Batch& whole, std::optional<otlp::PieceLimits> cut, const auto& take) {
  if (!cut) return take(whole);
  otlp::for_each_piece(whole.signal, whole.encoded, *cut, [&](otlp::Part part) {
    const auto memory = std::make_shared<std::string>(std::move(part.encoded));
    take(otlp::Batch{whole.signal, *memory, part.items, whole.delivery, whole.client,
                     whole.is_stored, memory});
    return true;
  });
}

// The total and the part are measured at different times, so the part may exceed the total.
queue::ReaderStats without(queue::ReaderStats all, const queue::ReaderStats& part) {
  all.records_pending -= std::min(all.records_pending, in_requests(part).records_pending);
  for (size_t i = 0; i < all.pending.size(); ++i)
    all.pending[i] -= std::min(all.pending[i], part.pending[i]);
  return all;
}

Result<> check_unqueued(const outgoing::Sender& sender, const MemoryBudget* memory) {
  const uint64_t bytes_max = bytes_of_share(memory, {.parts = 3, .bytes_max = unqueued_bytes_max});
  if (without(sender.stats(), sender.queued()).pending[record_bytes_count] < bytes_max) return {};
  return fail("too many requests wait for the backend, try again later", ErrorKind::full);
}

}  // namespace

Result<> SignalQueue::take(const otlp::Batch& batch) {
  follow_destinations();
  const MutexLock lock(mutex_);
  if (has_ended_) return fail(context_.component_id + " has exited", ErrorKind::stopped);
  // An upstream queue chose this output just before a reload changed its destination.
  if (batch.is_stored && settings_.sender && queue_.has_undecided_backlog())
    return fail(context_.component_id + " is changing its destination");
  const bool is_shared = batch.delivery && batch.delivery->is_shared();
  const bool has_older_points = batch.signal == otlp::Signal::metrics && log_ && settings_.sender &&
                                !outlets_.empty() &&
                                (!settings_.queue.enabled || bypasses_queues(batch)) &&
                                outlets_.front().sender->queued().records_pending > 0;
  // A source with stored data sends its next points before the current ones are answered.
  const bool needs_order =
      has_older_points || (batch.signal == otlp::Signal::metrics && is_from_store(batch));
  if (bypasses_queues(batch)) {
    if (has_older_points && (has_backlog_ || is_backlog(*outlets_.front().sender, *log_)))
      return fail(context_.component_id + " has older points to send first");
    for (const auto& outlet : outlets_) TRY(check_unqueued(*outlet.sender, context_.memory));
    for (const BypassingPart& part : cut_for_bypass(batch, settings_, options_.place.own()))
      send_unqueued(part.batch, part.output);
  } else if (settings_.queue.enabled || is_shared || needs_order) {
    TRY(admit(batch));
    options_.observer.accepted(options_.signal, batch.items);
  } else {
    TRY(check_unqueued(*outlets_.front().sender, context_.memory));
    send_unqueued(batch, 0);
  }
  measure();
  return {};
}

Result<> SignalQueue::admit(const otlp::Batch& batch) {
  if (!log_) open_log();
  if (!log_) return fail(context_.component_id + " has no output at present");
  was_used_ = true;
  Result<> room = check_record_sizes(batch, context_.memory);
  if (room) room = check_room(batch);
  // A source with its own disk queue doesn't block here: at a stop, it couldn't take the batch
  // back.
  const bool blocks =
      !room && room.error().kind() == ErrorKind::full && settings_.queue.block_on_overflow;
  if (blocks && is_from_store(batch)) return room;
  if (blocks && blocked_bytes_ + batch.encoded.size() <= blocked_bytes_max) {
    Blocked& blocked = blocked_.emplace_back(std::make_shared<std::string>(batch.encoded), batch);
    blocked.batch.encoded = *(blocked.batch.memory = blocked.encoded);
    blocked_bytes_ += batch.encoded.size();
    return {};
  }
  if (!room) {
    options_.observer.not_queued(options_.signal, batch.items);
    return blocks ? fail("too many wait for the sending queue", ErrorKind::full) : room;
  }
  add_by_place(batch, client_of(batch));
  return {};
}

Result<> SignalQueue::check_room(const otlp::Batch& batch) {
  const bool is_first_in_line = blocked_.empty() || &batch == &blocked_.front().batch;
  const bool is_beyond_size = batch.delivery && batch.delivery->admit() == Admit::beyond_size;
  // A batch queues behind blocked batches if it can, since its first part may be among them.
  const bool can_wait = settings_.queue.block_on_overflow && !is_from_store(batch) &&
                        blocked_bytes_ + batch.encoded.size() <= blocked_bytes_max;
  if (!is_first_in_line && (!is_beyond_size || can_wait))
    return fail("sending queue is full", ErrorKind::full);
  const auto parking = parking_log();
  TRY(check_memory(parking ? *parking : *log_, batch.encoded.size()));
  if (!is_beyond_size && !check_size(settings_.queue, measure(), batch)) {
    // The backlogs of tenants that are down don't count against the size limit for the others.
    queue::ReaderStats of_others;
    if (outlets_.size() == 1)
      of_others = outlets_.front().sender->held_up_beside(tenant_of(client_of(batch)));
    TRY(check_size(settings_.queue, without(measure(), of_others), batch));
  }
  TRY(queue_.admit(batch.delivery.get(), Source::can_wait));
  if (queue_.is_synced() != is_synced_) {
    batcher_->close_all();
    apply_rules();
  }
  return {};
}

Result<> SignalQueue::hold(std::shared_ptr<std::string> encoded, size_t items,
                           std::string_view client) {
  follow_destinations();
  const otlp::Batch batch{options_.signal, *encoded, items, nullptr, nullptr, true, encoded};
  TRY(check_record_sizes(batch, context_.memory));
  const MutexLock lock(mutex_);
  if (outlets_.empty()) return {};
  if (!log_) open_log();
  holds_tenants_ = holds_tenants_ || !tenant_of(client).empty();
  has_new_input_ = false;
  TRY(queue_.admit(nullptr, Source::cannot_wait));
  add(batch, client);
  measure();
  return {};
}

bool SignalQueue::is_backed_up(Admit admit, std::optional<std::string_view> client) {
  follow_destinations();
  const MutexLock lock(mutex_);
  if (replacement_ != Replacement::none) return true;
  if (!log_) return false;
  if (!check_memory(*log_, 0)) return true;
  // A flush covers all tenants. It checks under a dummy tenant, so that the backlogs of all failing
  // tenants count as those of others.
  constexpr const char* no_tenant = "none";
  const std::string tenant = client || !holds_tenants_ ? tenant_of(client.value_or("")) : no_tenant;
  // Without new input, each flush would only add the series of failing tenants once more.
  const bool counts_all = !client && !has_new_input_;
  const auto is_full = [&](const auto& outlet) {
    const outgoing::Sender& sender = *outlet.sender;
    const queue::ReaderStats of_others = sender.held_up_beside(tenant);
    const queue::ReaderStats own =
        counts_all ? sender.queued() : without(sender.queued(), of_others);
    return (sender.is_failing() && of_others.records_pending == 0) ||
           own.pending[record_bytes_count] > held_bytes_max;
  };
  if (admit != Admit::beyond_size && std::ranges::all_of(outlets_, is_full)) return true;
  has_new_input_ = has_new_input_ || client;
  return false;
}

Result<> SignalQueue::check_disk(Delivery& input) {
  const MutexLock lock(mutex_);
  return log_ ? queue_.admit(&input, Source::can_wait) : Result<>();
}

std::string SignalQueue::client_of(const otlp::Batch& batch) const {
  return otlp::with_withheld(otlp::encode_client(batch.client.get(), settings_.client_keys),
                             settings_.sender ? nullptr : batch.client.get());
}

// No client waits for stored data. If its source kept a copy too, a stop would send it twice.
bool SignalQueue::waits_for_result(const otlp::Batch& batch) const {
  return settings_.queue.wait_for_result && batch.delivery && !is_from_store(batch);
}

void SignalQueue::add_by_place(const otlp::Batch& batch, const std::string& client) {
  if (settings_.place_attributes.empty()) return add(batch, client);
  const ResourceGroups groups = group_resources(batch.encoded, settings_.place_attributes);
  // Each record repeats the identity of the client.
  if (!otlp::RequestBudget(batch.encoded.size()).add_bytes(groups.size() * client.size()))
    return add(batch, client);
  Share share = Share::first;
  for (const auto& [values, encoded] : groups) {
    const otlp::Batch part{batch.signal,   encoded,      otlp::count_items(batch.signal, encoded),
                           batch.delivery, batch.client, batch.is_stored};
    if (!part.empty()) add(part, with_place(client, values), std::exchange(share, Share::further));
  }
}

// Returns the log in which this thread's data has to wait, or null if it may be sent at once.
std::shared_ptr<queue::Log> SignalQueue::parking_log() {
  const bool waits = !leaving_.empty() || queue_.store()->has_parked();
  if (!waits || !can_inherit() || contains(leaving_, PassingProcessor::id())) return nullptr;
  return queue_.store()->park(outlets_.front().key);
}

void SignalQueue::add(const otlp::Batch& whole, std::string_view client, Share share) {
  const bool is_awaited = waits_for_result(whole);
  const auto parking = parking_log();
  const auto cut = cut_for_queue(whole, context_.memory);
  if (settings_.queue.batch && !parking) {
    // Data that is withheld from some destinations is batched separately, so the open batches are
    // closed first to keep the order.
    const bool is_withheld = otlp::without_withheld(client) != client;
    if (is_withheld) batcher_->close_all();
    const bool had_open = batcher_->has_open();
    const auto waits = is_awaited ? Batcher::Waits::until_sent : Batcher::Waits::until_safe;
    take_pieces(whole, cut, [&](const otlp::Batch& piece) {
      mutex_.assume_held();
      batcher_->add({client, piece.encoded}, piece.items, piece.delivery, waits);
    });
    if (is_stopping_ || is_withheld) batcher_->close_all();
    if (!had_open && batcher_->has_open()) batch_opened_.notify();
    return;
  }
  using enum outgoing::WriteBehind::Wait;
  const DeliveryPointer delivery = is_awaited ? nullptr : whole.delivery;
  const bool may_stay_in_memory =
      !cut && !is_awaited && (delivery || (whole.is_stored && !queue_.is_synced()));
  const auto writer =
      parking ? std::make_shared<outgoing::WriteBehind>(parking, context_.clock) : write_behind_;
  take_pieces(whole, cut, [&](otlp::Batch batch) {
    mutex_.assume_held();
    queue::RecordInfo info = queue_record_info(batch.items, batch.encoded.size());
    info.counts[record_further_count] = std::exchange(share, Share::further) == Share::further;
    const uint64_t sequence = writer->add({.info = info,
                                           .head = queue_record_head({client, batch.encoded}),
                                           .body = {&batch.encoded, 1},
                                           .memory = has_own_memory(batch) ? batch.memory : nullptr,
                                           .delivery = delivery,
                                           .wait = !may_stay_in_memory ? not_at_all
                                                   : batch.is_stored   ? longer
                                                                       : briefly});
    if (!is_awaited) batch.delivery = nullptr;
    note_record(sequence, batch);
  });
}

// Delays the batch's acknowledgement until the backend answers. The record can't be finished before
// the lock is released.
void SignalQueue::note_record(uint64_t sequence, const otlp::Batch& batch) {
  if (batch.delivery) {
    const auto log = sequence < first_unqueued ? log_ : nullptr;
    awaited_[{log.get(), sequence}] = {batch.delivery, waiter_for(batch), log};
  }
  options_.observer.sending(options_.signal, batch.items, batch.encoded.size());
  options_.observer.show(batch);
}

void SignalQueue::send_unqueued(const otlp::Batch& batch, size_t output) {
  queue::Record record{.header = {.sequence = first_unqueued + unqueued_++,
                                  .info = queue_record_info(batch.items, batch.encoded.size())},
                       .payload = queue_record_head({client_of(batch), batch.encoded})};
  const bool is_shared = has_own_memory(batch);
  record.memory = is_shared ? batch.memory : std::make_shared<std::string>(batch.encoded);
  record.shared = is_shared ? batch.encoded : *record.memory;
  note_record(record.header.sequence, batch);
  if (batch.delivery && waiter_for(batch) != Waiter::client) {
    awaited_.at({nullptr, record.header.sequence}).uncounted_items = batch.items;
  } else {
    options_.observer.accepted(options_.signal, batch.items);
  }
  outlets_[output].sender->send_unqueued(std::move(record));
}

void SignalQueue::admit_blocked() {
  while (log_ && !blocked_.empty() && check_room(blocked_.front().batch)) {
    blocked_bytes_ -= blocked_.front().encoded->size();
    add_by_place(blocked_.front().batch, client_of(blocked_.front().batch));
    blocked_.pop_front();
  }
  measure();
}

// An open batch and blocked requests go to new outputs too, but not to another tenant.
void SignalQueue::store_before_replacement(const Settings& next) {
  if (!batcher_ || !is_replacement(next)) return;
  for (const Blocked& each : blocked_) add_by_place(each.batch, client_of(each.batch));
  blocked_.clear();
  blocked_bytes_ = 0;
  batcher_->close_all();
}

Waiter SignalQueue::waiter_of(const queue::Record& record) const {
  const MutexLock lock(mutex_);
  const auto found = awaited_.find({record.log, record.header.sequence});
  return found != awaited_.end() ? found->second.waiter : Waiter::nobody;
}

// A queue in front can judge a new address or token itself, so it gets its request back. Other
// sources may not retry, so only another pipeline's destination is ruled out for them.
std::optional<bool> SignalQueue::must_give_up(const queue::Record& record, uint64_t destination) {
  if (record.log != nullptr || context_.stored == nullptr) return false;
  const Waiter waiter = waiter_of(record);
  const MutexLock lock(mutex_);
  const outgoing::OutputIdentity* const original = changes_.taken_for(record.header.sequence);
  if (original == nullptr) return false;
  // The sender of a replaced backend keeps its address, but one to components follows the graph.
  if (settings_.destinations ? *original == destinations_
                             : number_of(original->front()) == destination)
    return false;
  if (waiter == Waiter::queue || waiter == Waiter::failover) return true;
  changes_.judge(*context_.stored);
  return changes_.has_changed_pipeline(record.header.sequence);
}

bool SignalQueue::refused(const queue::Record& record, const Refusal& refusal) {
  const MutexLock lock(mutex_);
  const auto found = awaited_.find({record.log, record.header.sequence});
  if (found == awaited_.end()) return false;
  Awaited& awaited = found->second;
  const bool is_given_back = awaited.waiter == Waiter::failover ||
                             (awaited.waiter == Waiter::queue && !refusal.is_permanent);
  Refusal told = refusal;
  told.is_counted = !is_given_back;
  awaited.delivery->fail(std::move(told));
  if (is_given_back) awaited.uncounted_items = 0;
  return is_given_back;
}

void SignalQueue::settled(const queue::Record& record) {
  decltype(awaited_)::node_type done;  // Destroyed outside the lock, as that resumes the source.
  const MutexLock lock(mutex_);
  if (const auto found = awaited_.find({record.log, record.header.sequence});
      found != awaited_.end())
    done = awaited_.extract(found);
  if (done && done.mapped().uncounted_items > 0)
    options_.observer.accepted(options_.signal, done.mapped().uncounted_items);
  admit_blocked();
}

void SignalQueue::dropped() {
  const MutexLock lock(mutex_);
  fail_lost_records();
  admit_blocked();
}

void SignalQueue::fail_lost_records() {
  std::erase_if(awaited_, [](const auto& each) {
    if (!each.second.log || !each.second.log->is_finished(each.first.second)) return false;
    each.second.delivery->fail({.message = "the sending queue has lost the request"});
    return true;
  });
}

// When the queue ends, whoever holds a delivery keeps the telemetry and sends it again. The rest
// goes to the disk, even beyond the limit.
void SignalQueue::give_back() {
  std::deque<Blocked> blocked;  // Both containers are destroyed outside the lock.
  decltype(awaited_) awaited;
  const MutexLock lock(mutex_);
  blocked.swap(blocked_);
  blocked_bytes_ = 0;
  for (const Blocked& each : blocked) {
    if (each.batch.delivery) each.batch.delivery->fail(stop_refusal());
    if (!each.batch.delivery && log_) add_by_place(each.batch, client_of(each.batch));
  }
  if (batcher_) batcher_->close_all();
  if (log_) log_->write_borrowed();
  awaited.swap(awaited_);
  for (const auto& [sequence, each] : awaited) each.delivery->fail(stop_refusal());
}

}  // namespace alloy::otelcol
