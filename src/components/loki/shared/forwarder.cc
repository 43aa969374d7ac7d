#include "components/loki/shared/forwarder.h"

#include <algorithm>
#include <optional>

#include "base/backoff.h"
#include "base/linux/crash_note.h"
#include "base/memory/memory_share.h"
#include "components/shared/line_holds.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "services/stop_either.h"

namespace alloy::loki {
namespace {

constexpr uint64_t disk_bytes_max = uint64_t{1} << 30;
constexpr Duration offer_pause_min = 10ms;
constexpr Duration offer_pause_max = 1s;
constexpr Duration answer_time = 50ms;

// Tells whether a route with another address or token is that of another customer, and no moved
// backend. The evidence for that may be gone at a later start, so the first verdict stands.
bool is_of_other_customer(const outgoing::StoredData* stored, const std::string& route,
                          const std::string& owner, bool was_set_aside) {
  if (stored == nullptr || outgoing::is_served_by(owner, {&route, 1})) return false;
  if (was_set_aside) return !outgoing::is_served_by(route, {&owner, 1});
  return stored->changes_pipeline(outgoing::destinations_of_reader(owner),
                                  outgoing::destinations_of_reader(route));
}

}  // namespace

// An attempt to pass on a batch.
struct Forwarder::Attempt {
  std::weak_ptr<Delivery> delivery;
  std::shared_ptr<const CrashNote> note;  // Only set for a batch from a file.
  std::string owner;                      // The key of the route that the batch was sent on.
  bool was_set_aside = false;
  Event settled;
  Mutex mutex;
  std::optional<Delivery::Settlement> settlement GUARDED_BY(mutex);
  std::optional<uint64_t> number GUARDED_BY(mutex);  // The number of the batch's file.

  std::optional<Delivery::Settlement> get_settlement() {
    const MutexLock lock(mutex);
    return settlement;
  }
  // Sets the number of the stored file that awaits the batch's outcome. Returns false if the
  // outcome is already known.
  bool set_number(std::optional<uint64_t> next) {
    const MutexLock lock(mutex);
    if (!settlement) number = next;
    return !settlement;
  }
  Result<> watch(const std::function<Result<>()>& work) const {
    Result<> result;
    const auto step = [&] { result = work(); };
    note ? note->watch(step) : step();
    return result;
  }
  // Tells whether a receiver wants the source to wait for the backend's response.
  bool is_awaited() const {
    const DeliveryPointer kept = delivery.lock();
    return kept && kept->is_awaited();
  }
};

// An attempt to forward a batch, whose acknowledgement some receivers may already know.
struct Forwarder::Handover {
  std::shared_ptr<Attempt> attempt;
  DeliveryPointer delivery;
};

std::shared_ptr<Forwarder> Forwarder::create(const Options& options) {
  auto forwarder =
      std::make_shared<Forwarder>(options.clock, options.executor, options.logger, options.metrics,
                                  options.services.get<SeriesStore>(), options.data_path + "/held",
                                  disk_bytes_max, options.services);
  forwarder->component_id_ = options.global_id();
  uint64_t& growth = forwarder->growth_bytes_max_;
  growth = bytes_of_share(options.services.find<MemoryBudget>(), {.parts = 4, .bytes_max = growth});
  return forwarder;
}

Forwarder::Forwarder(Clock& clock, Executor& executor, Logger logger, MetricRegistry& metrics,
                     SeriesStore& store, std::string folder, uint64_t held_bytes_max,
                     const Services& services)
    : clock_(clock),
      executor_(executor),
      logger_(std::move(logger)),
      metrics_(metrics),
      store_(store),
      stored_(services.find<outgoing::StoredData>()),
      route_(services),
      held_(std::move(folder), held_bytes_max, stored_) {
  count_dropped("unreadable", 0);
}

void Forwarder::count_dropped(std::string reason, double batches) {
  metrics_
      .counter("alloy_held_log_batches_dropped_total",
               "Batches of lines that waited on disk for others and were lost.",
               flow::lost(flow::logs), {{"reason", std::move(reason)}})
      .add(batches);
}

DeliveryPointer Forwarder::make_delivery(const std::shared_ptr<Forwarder>& self,
                                         std::shared_ptr<Attempt> attempt) {
  const auto settle = [self, attempt](const Delivery::Settlement& settlement) {
    MutexLock lock(attempt->mutex);
    attempt->settlement = settlement;
    const std::optional<uint64_t> number = attempt->number;
    lock.unlock();
    attempt->settled.notify();
    // Lines that are refused for good have been counted, and would be refused again.
    const bool is_over =
        settlement.outcome == Delivery::Outcome::delivered || settlement.refusal.is_permanent;
    if (is_over && attempt->note) attempt->note->clear();
    if (!number) return;
    is_over ? self->held_.remove(*number) : self->note_lost(*number);
  };
  DeliveryPointer delivery = make_storing_delivery(settle);
  attempt->delivery = delivery;
  return delivery;
}

Forwarder::Handover Forwarder::begin_handover(const std::shared_ptr<Forwarder>& self,
                                              std::shared_ptr<void>* kept, bool has_client) {
  // The last Delivery isn't reused if it has failed, since the next attempt would fail too, or if a
  // writer accepted it for its former tenant, since the new tenant would never get it.
  if (const auto last =
          std::static_pointer_cast<Handover>(kept ? std::exchange(*kept, nullptr) : nullptr);
      last && !last->delivery->has_failed() && !self->route_.replaces(last->attempt->owner))
    return std::move(*last);
  Handover handover{.attempt = std::make_shared<Attempt>()};
  handover.delivery = make_delivery(self, handover.attempt);
  // Without mark_stored(), one failing output would make all others get the batch repeatedly.
  if (!has_client) handover.delivery->mark_stored();
  return handover;
}

// Lines that would be refused again mustn't hold up later ones. Their receiver has counted them.
Result<> Forwarder::refuse_for_good(Delivery& delivery, const Error& refusal) const {
  logger_.error("lines were refused for good", {{"err", refusal}});
  delivery.fail(Refusal::of(refusal));
  return {};
}

Result<> Forwarder::offer(const outgoing::LineOwner& read_for, const LogBatch& batch) {
  return read_for ? route_.pass(*read_for, batch) : route_.pass_pushed(batch);
}

void Forwarder::note_lost(uint64_t number) {
  const MutexLock lock(mutex_);
  lost_.insert(number);
  has_lost_.notify();
}

// Stores a batch that no receiver has accepted. run() then sends it like any other stored batch.
Result<> Forwarder::leave_to(std::string owner, std::span<const LogEntry> entries) {
  TRY(const uint64_t number, held_.add({std::move(owner), write_held_batch(entries, store_)}));
  note_lost(number);
  return {};
}

// Stores the batch in a file until its receivers have finished it. Returns whether it is durable.
bool Forwarder::hold(Attempt& attempt, std::span<const LogEntry> entries) {
  const Result<uint64_t> number = held_.add({attempt.owner, write_held_batch(entries, store_)});
  if (!number) {
    logger_.warn("can't keep what waits for more on disk, so its source waits",
                 {{"err", number.error()}});
    return false;
  }
  if (attempt.set_number(*number)) return true;
  held_.remove(*number);
  return false;
}

// Waits until an accepted batch is durable. Returns nothing if it was lost and must be sent again.
// The timeout is Duration::max() unless a client waits for the answer.
Task<std::optional<Result<>>> Forwarder::await_durable(std::shared_ptr<Forwarder> self,
                                                       std::shared_ptr<Attempt> attempt,
                                                       std::span<const LogEntry> entries,
                                                       Duration timeout, StopToken stop) {
  // The delivery has usually ended by now. An exporter that sends directly answers or stores the
  // batch soon; a receiver that still holds it after that is waiting for more lines.
  if (!attempt->get_settlement() && attempt->is_awaited())
    (void)co_await attempt->settled.wait(stop, std::min(timeout, answer_time));
  const auto hold = [&] { return self->hold(*attempt, entries); };
  if (!attempt->get_settlement() && co_await run_blocking(self->executor_.blocking(), hold))
    co_return Result<>();
  if (!attempt->get_settlement()) (void)co_await attempt->settled.wait(stop, timeout);
  const auto settled = attempt->get_settlement();
  if (!settled) co_return Result<>(fail("not durable in time", ErrorKind::timeout));
  if (settled->outcome == Delivery::Outcome::delivered) co_return Result<>();
  if (!settled->refusal.is_permanent) co_return std::nullopt;
  // A permanently refused batch has been counted and isn't retried. Only a client is told.
  if (timeout == Duration::max()) co_return Result<>();
  co_return Result<>(fail(settled->refusal.message, ErrorKind::invalid));
}

Task<Result<>> Forwarder::deliver(std::shared_ptr<Forwarder> self,
                                  std::span<const LogEntry> entries,
                                  [[maybe_unused]] std::shared_ptr<const void> memory,
                                  Duration timeout, StopToken stop, BatchOrigin origin) {
  if (entries.empty()) co_return Result<>();
  Clock& clock = self->clock_;
  const int64_t read_at_ns = clock.wall().time_since_epoch().count();
  if (!self->begun_.stop_requested()) {
    const EitherStop either(stop, self->begun_.get_token());
    co_await Event().wait(either.token(), timeout);
    if (!self->begun_.stop_requested())
      co_return fail("what an earlier run left waits for receivers", ErrorKind::full);
  }
  const bool has_client = timeout != Duration::max();
  outgoing::LineOwner read_for;
  if (!has_client && !origin.is_pushed) {
    const outgoing::ReaderRoute whole(self->route_);
    CO_TRY(read_for, co_await (origin.reader ? *origin.reader : whole).await_owner(stop));
  }
  const SteadyTime deadline = has_client ? clock.steady() + timeout : SteadyTime::max();
  Handover handover = begin_handover(self, origin.kept, has_client);
  auto& [attempt, delivery] = handover;
  Backoff backoff(offer_pause_min, offer_pause_max);
  bool has_waited = false;
  std::string route = self->route_.key();
  const std::string owner = read_for ? *read_for : route;
  // Only a reader knows whether its target has stayed. Other lines never change the pipeline.
  const auto has_lost_owner = [&] {
    if (!origin.reader) return owner != route && self->route_.replaces(owner);
    return outgoing::has_replacement({owner}, {route}) || origin.reader->is_cut_off();
  };
  for (; !has_lost_owner(); route = self->route_.key()) {
    attempt->owner = route;
    Result<> result = self->has_lines_set_aside(route)
                          ? fail("earlier lines wait for receivers", ErrorKind::full)
                          : self->offer(read_for, {entries, delivery, read_at_ns, has_waited});
    // The queue's limit is waived: a refused client would stall, and resend to working backends.
    if (!result && result.error().kind() == ErrorKind::full &&
        delivery->admit() == Admit::within_size && delivery->has_moving_queue()) {
      delivery->set_admit(Admit::beyond_size);
      continue;
    }
    // Other receivers may have taken the batch, so it has to settle like any other.
    if (!result && result.error().kind() == ErrorKind::invalid)
      result = self->refuse_for_good(*delivery, result.error());
    if (result) {
      delivery.reset();
      const Duration left =
          has_client ? std::max<Duration>(deadline - clock.steady(), 0s) : Duration::max();
      if (auto outcome = co_await await_durable(self, attempt, entries, left, stop))
        co_return std::move(*outcome);
      result = fail("it was lost on its way");
      handover = begin_handover(self, nullptr, has_client);
    }
    const Duration pause = backoff.next();
    if (stop.stop_requested() || clock.steady() + pause >= deadline) {
      if (origin.kept != nullptr) *origin.kept = std::make_shared<Handover>(std::move(handover));
      co_return result;
    }
    co_await clock.sleep(pause, stop);
    has_waited = true;
    // The lines of a target that stays follow its source to another pipeline's writer.
    if (origin.reader && read_for && *read_for != route)
      read_for = (co_await origin.reader->await_owner(stop)).value_or(read_for);
  }
  if (has_client) co_return fail("the destination has changed meanwhile", ErrorKind::full);
  co_return co_await run_blocking(self->executor_.blocking(),
                                  [&] { return self->leave_to(owner, entries); });
}

Task<Result<>> Forwarder::deliver_or_keep(std::shared_ptr<Forwarder> self,
                                          std::span<const LogEntry> entries, Duration timeout,
                                          StopToken stop) {
  const Result<> result =
      co_await deliver(self, entries, nullptr, timeout, stop, {.is_pushed = true});
  if (result || result.error().kind() != ErrorKind::full || !stop.stop_requested())
    co_return result;
  co_return co_await run_blocking(self->executor_.blocking(),
                                  [&] { return self->leave_to(self->route_.key(), entries); });
}

// Tells whether the route again leads to a destination whose lines were set aside on disk.
bool Forwarder::has_lines_set_aside(const std::string& route) {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(awaited_owners_, [&](const std::string& owner) {
    return outgoing::is_served_by(owner, {&route, 1}) &&
           !outgoing::has_replacement({owner}, {route});
  });
}

// Returns false if the batch can't be sent.
bool Forwarder::read_held(uint64_t number, Attempt& attempt, LogBatchBuilder& lines) {
  Result<incoming::HeldFiles::Batch> held = held_.read(number);
  if (held && stored_ != nullptr) {
    attempt.note = std::make_shared<CrashNote>(stored_->crash_folder(),
                                               queue::checksum(held->bytes), growth_bytes_max_);
    if (attempt.note->crashes() >= 2) {
      keep_harmful(number, attempt, std::move(held->bytes));
      return false;
    }
  }
  const Result<> read = attempt.watch([&] -> Result<> {
    TRY(incoming::HeldFiles::Batch batch, std::move(held));
    attempt.owner = std::move(batch.owner);
    attempt.was_set_aside = batch.was_set_aside;
    return read_held_batch(batch.bytes, store_, lines);
  });
  if (read) return true;
  count_dropped("unreadable", 1);
  logger_.error("left out a batch of an earlier run", {{"err", read.error()}});
  held_.remove(number);
  return false;
}

// The lines stay here if the store of refused requests has no room for them.
void Forwarder::keep_harmful(uint64_t number, const Attempt& attempt, std::string bytes) {
  outgoing::RefusedRequests& refused = stored_->refused();
  const bool has_room = harmful_bytes_ < outgoing::RefusedRequests::bytes_max / 2;
  harmful_bytes_ += bytes.size();
  const bool is_added =
      has_room &&
      refused.add(component_id_, {.answer = "the program has ended twice while it worked on them",
                                  .items_name = std::string(incoming::held_items_name),
                                  .info = {.counts = {1}},
                                  .payload = std::move(bytes)});
  if (is_added) count_dropped("harmful", 1);
  const bool is_kept = is_added && refused.sync(component_id_);
  logger_.error("held lines have ended the program twice, and are not sent",
                {{"kept_in", is_kept ? "refused" : "held"}});
  if (!is_kept) return;
  held_.remove(number);
  attempt.note->clear();
}

// A batch that can't be moved stays where it is, and the next start looks at it again.
void Forwarder::keep_without_owner(uint64_t number, const std::string& former) {
  const Result<std::string> folder = held_.set_aside(number);
  if (!absent_owners_.insert(former).second) return;
  logger_.warn(
      "a destination is gone, and no other gets the lines that were held for it; bring it back, "
      "or send or delete the lines with `alloy tools storage`",
      {{"destination", outgoing::shown_reader(stored_, former)},
       {"folder", folder.value_or("held")}});
}

Task<> Forwarder::deliver_held(std::shared_ptr<Forwarder> self, uint64_t number, StopToken stop) {
  const AnyExecutor blocking = self->executor_.blocking();
  const auto attempt = std::make_shared<Attempt>();
  LogBatchBuilder lines;
  if (!co_await run_blocking(blocking, [&] { return self->read_held(number, *attempt, lines); }))
    co_return;
  attempt->set_number(number);
  LogBatch batch =
      lines.batch(make_delivery(self, attempt), self->clock_.wall().time_since_epoch().count());
  batch.is_stored = true;
  batch.delivery->mark_stored();
  Backoff backoff(offer_pause_min, offer_pause_max);
  while (true) {
    // Until the end of a load, a pipeline that moves to another one's backend looks like a swap.
    const bool is_loading = self->stored_ != nullptr && self->stored_->is_loading();
    const std::string route = self->route_.key();
    const bool is_foreign =
        is_of_other_customer(self->stored_, route, attempt->owner, attempt->was_set_aside);
    if (outgoing::has_replacement({attempt->owner}, {route}) || (is_foreign && !is_loading)) break;
    Result<> result =
        is_foreign ? fail("the destination is changing", ErrorKind::full)
                   : attempt->watch([&] { return self->route_.pass(attempt->owner, batch); });
    if (!result && result.error().kind() == ErrorKind::invalid)
      result = self->refuse_for_good(*batch.delivery, result.error());
    if (result) co_return;
    if (stop.stop_requested()) co_return batch.delivery->fail();
    co_await self->clock_.sleep(backoff.next(), stop);
  }
  attempt->set_number(std::nullopt);
  co_await run_blocking(blocking, [&] { self->keep_without_owner(number, attempt->owner); });
}

Task<> Forwarder::run(std::shared_ptr<Forwarder> self, StopToken stop) {
  auto numbers =
      co_await run_blocking(self->executor_.blocking(), [self] { return self->held_.open(); });
  while (true) {
    for (const uint64_t number : numbers) {
      if (stop.stop_requested()) break;
      co_await deliver_held(self, number, stop);
    }
    if (const MutexLock lock(self->mutex_); !stop.stop_requested())
      self->awaited_owners_ = self->absent_owners_;
    self->begun_.request_stop();
    // Poll while a tenant is missing, since a source isn't notified when a writer gets it back.
    if (self->absent_owners_.empty() && co_await self->has_lost_.wait(stop) == Wake::stopped) break;
    // Pause first, since the receiver that has just lost the lines may lose them again.
    if (co_await self->clock_.sleep(offer_pause_max, stop) == Wake::stopped) break;
    numbers.clear();
    if (self->has_lines_set_aside(self->route_.key())) {
      self->absent_owners_.clear();
      numbers = co_await run_blocking(self->executor_.blocking(),
                                      [self] { return self->held_.take_back(); });
    }
    const MutexLock lock(self->mutex_);
    numbers.merge(std::exchange(self->lost_, {}));
  }
  self->route_.end();
}

}  // namespace alloy::loki
