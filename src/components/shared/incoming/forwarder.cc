#include "components/shared/incoming/forwarder.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/linux/crash_note.h"

namespace alloy::incoming {
namespace {

constexpr Duration pause_min = 10ms;
constexpr Duration pause_max = 1s;
constexpr Duration answer_time = 50ms;

}  // namespace

// An attempt to pass on a batch.
struct Forwarder::Attempt {
  std::weak_ptr<Delivery> delivery;
  std::shared_ptr<const CrashNote> note;  // Only a batch from a file has one.
  Event settled;
  std::mutex mutex;  // Guards everything below.
  std::optional<Delivery::Outcome> outcome;
  Refusal refusal;                 // If it failed.
  std::optional<uint64_t> number;  // Among those that are held.

  std::optional<Delivery::Outcome> get_outcome() {
    const std::lock_guard lock(mutex);
    return outcome;
  }
  template <class Work>
  auto watch(Work work) const {
    decltype(work()) result;
    const auto step = [&] { result = work(); };
    note ? note->watch(step) : step();
    return result;
  }
  Refusal get_refusal() {
    const std::lock_guard lock(mutex);
    return refusal;
  }
  // Tells whether a receiver wants the source to wait for the backend's response.
  bool is_awaited() const {
    const DeliveryPointer kept = delivery.lock();
    return kept && kept->is_awaited();
  }
};

DeliveryPointer Forwarder::make_delivery(const std::shared_ptr<Forwarder>& self,
                                         std::shared_ptr<Attempt> attempt) {
  const auto settle = [self, attempt](const Delivery::Settlement& settlement) {
    std::optional<uint64_t> number;
    {
      const std::lock_guard lock(attempt->mutex);
      attempt->outcome = settlement.outcome;
      attempt->refusal = settlement.refusal;
      number = attempt->number;
    }
    attempt->settled.notify();
    // What is refused for good has been counted, and would be refused again.
    const bool is_over =
        settlement.outcome == Delivery::Outcome::delivered || settlement.refusal.is_permanent;
    if (is_over && attempt->note) attempt->note->clear();
    if (number) {
      self->settle_held(*number,
                        is_over ? Delivery::Outcome::delivered : Delivery::Outcome::failed);
    }
  };
  DeliveryPointer delivery = Delivery::create(settle);
  attempt->delivery = delivery;
  return delivery;
}

// From any thread.
void Forwarder::settle_held(uint64_t number, Delivery::Outcome outcome) {
  if (outcome == Delivery::Outcome::delivered) return held_.remove(number);
  {
    const std::lock_guard lock(mutex_);
    lost_.insert(number);
  }
  has_lost_.notify();
}

// Stores the batch in a file until its receivers have finished it. Returns whether it is durable.
Task<bool> Forwarder::hold(std::shared_ptr<Forwarder> self, std::shared_ptr<Attempt> attempt,
                           OwnedBatchPointer owned_batch) {
  const auto number = co_await run_blocking(self->executor_.blocking(), [self, owned_batch] {
    return self->held_.add(owned_batch->pack());
  });
  if (!number) {
    self->logger_.warn("can't keep what waits for more on disk, so its source waits",
                       {{"err", number.error()}});
    co_return false;
  }
  {
    const std::lock_guard lock(attempt->mutex);
    if (!attempt->outcome) {
      attempt->number = *number;
      co_return true;
    }
  }
  self->held_.remove(*number);
  co_return false;
}

Task<Forwarder::Outcome> Forwarder::deliver(std::shared_ptr<Forwarder> self,
                                            OwnedBatchPointer owned_batch,
                                            Duration delivery_timeout, StopToken stop) {
  Clock& clock = self->clock_;
  if (!self->has_begun_) co_await self->wait_until_begun(stop, delivery_timeout);
  if (!self->has_begun_)
    co_return Outcome{fail("what an earlier run left waits for receivers", ErrorKind::full)};
  const SteadyTime deadline =
      delivery_timeout == Duration::max() ? SteadyTime::max() : clock.steady() + delivery_timeout;
  auto attempt = std::make_shared<Attempt>();
  DeliveryPointer delivery = make_delivery(self, attempt);
  Backoff backoff(pause_min, pause_max);
  while (true) {
    Outcome outcome{owned_batch->hand_on(delivery)};
    // A client that is refused would hold back its later data, and repeat this to working backends.
    if (!outcome.result && outcome.result.error().kind() == ErrorKind::full &&
        delivery->admit() == Admit::within_size && delivery->has_moving_queue()) {
      delivery->set_admit(Admit::beyond_size);
      continue;
    }
    if (outcome.result) {
      delivery.reset();
      const Duration left =
          deadline == SteadyTime::max() ? Duration::max() : deadline - clock.steady();
      // Mostly it is settled by now. An exporter that sends it directly answers or stores it soon;
      // whoever still has it then waits for more lines.
      if (!attempt->get_outcome() && attempt->is_awaited()) {
        (void)co_await attempt->settled.wait(stop, std::clamp<Duration>(left, 0s, answer_time));
      }
      if (!attempt->get_outcome() && co_await hold(self, attempt, owned_batch)) co_return outcome;
      if (!attempt->get_outcome())
        (void)co_await attempt->settled.wait(stop, std::max<Duration>(left, 0s));
      const auto settled = attempt->get_outcome();
      if (!settled) co_return Outcome{fail("not durable in time", ErrorKind::timeout)};
      if (settled == Delivery::Outcome::delivered) co_return outcome;
      outcome = {fail("it was lost on its way"), attempt->get_refusal()};
      if (outcome.refusal.is_permanent) co_return outcome;
      attempt = std::make_shared<Attempt>();
      delivery = make_delivery(self, attempt);
    }
    const Duration pause = backoff.next();
    if (stop.stop_requested() || clock.steady() + pause >= deadline) co_return outcome;
    co_await clock.sleep(pause, stop);
  }
}

// Returns null for a batch that has ended the program twice.
Result<OwnedBatchPointer> Forwarder::read_held(uint64_t number, Attempt& attempt) {
  TRY(std::string packed, held_.read(number));
  if (watching_.crash_folder.empty()) return open(std::move(packed));
  attempt.note = std::make_shared<CrashNote>(watching_.crash_folder, queue::checksum(packed),
                                             watching_.growth_bytes_max);
  if (attempt.note->crashes() < 2) return attempt.watch([&] { return open(std::move(packed)); });
  // What that store has no room for stays here.
  const bool has_room = set_aside_bytes_ < outgoing::RefusedRequests::bytes_max / 2;
  set_aside_bytes_ += packed.size();
  const bool is_kept = has_room && watching_.set_aside(std::move(packed));
  logger_.error("held lines have ended the program twice, and are not sent",
                {{"kept_in", is_kept ? "refused" : "held"}});
  if (!is_kept) return nullptr;
  held_.remove(number);
  attempt.note->clear();
  return nullptr;
}

Task<> Forwarder::deliver_held(std::shared_ptr<Forwarder> self, uint64_t number, StopToken stop) {
  const auto attempt = std::make_shared<Attempt>();
  const auto owned_batch =
      co_await run_blocking(self->executor_.blocking(),
                            [self, attempt, number] { return self->read_held(number, *attempt); });
  if (owned_batch && *owned_batch == nullptr) co_return;
  if (!owned_batch) {
    self->unreadable_.add();
    self->logger_.error("left out a batch of an earlier run", {{"err", owned_batch.error()}});
    self->held_.remove(number);
    co_return;
  }
  attempt->number = number;
  const DeliveryPointer delivery = make_delivery(self, attempt);
  Backoff backoff(pause_min, pause_max);
  while (!attempt->watch([&] { return (*owned_batch)->hand_on(delivery); })) {
    if (stop.stop_requested()) {
      delivery->fail();
      co_return;
    }
    co_await self->clock_.sleep(backoff.next(), stop);
  }
}

std::set<uint64_t> Forwarder::take_lost() {
  const std::lock_guard lock(mutex_);
  return std::exchange(lost_, {});
}

Task<> Forwarder::run(std::shared_ptr<Forwarder> self, StopToken stop) {
  auto numbers =
      co_await run_blocking(self->executor_.blocking(), [self] { return self->held_.open(); });
  while (true) {
    for (const uint64_t number : numbers) {
      if (stop.stop_requested()) break;
      co_await deliver_held(self, number, stop);
    }
    self->begin();
    if (co_await self->has_lost_.wait(stop) == Wake::stopped) break;
    // The receiver that has just lost them may lose them again.
    if (co_await self->clock_.sleep(pause_max, stop) == Wake::stopped) break;
    numbers = self->take_lost();
  }
}

void Forwarder::begin() {
  const std::lock_guard lock(mutex_);
  has_begun_ = true;
  for (const auto& waiting : waiting_) waiting->notify();
  waiting_.clear();
}

Task<> Forwarder::wait_until_begun(StopToken stop, Duration delivery_timeout) {
  const auto begun = std::make_shared<Event>();
  {
    const std::lock_guard lock(mutex_);
    if (has_begun_) co_return;
    waiting_.push_back(begun);
  }
  co_await begun->wait(stop, delivery_timeout);
  const std::lock_guard lock(mutex_);
  std::erase(waiting_, begun);
}

}  // namespace alloy::incoming
