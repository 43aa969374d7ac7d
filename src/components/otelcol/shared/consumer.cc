#include "components/otelcol/shared/consumer.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/shared/branch_number.h"
#include "components/otelcol/shared/processing/batch_parts.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/ways.h"
#include "components/shared/outgoing/storage/withholding.h"
#include "signals/ask_once.h"
#include "signals/otlp/batch_cost.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol {
namespace {

Result<> offer_whole(auto& next, const otlp::Batch& batch, otlp::Batch* spare = nullptr) {
  Offer::Terms terms = terms_of_whole(batch);
  terms.spare = spare;
  const Offer offer(terms);
  return next.receive(batch);
}

// Tells whether a queue withholds the batch from every destination that `find` returns.
bool is_withheld(const otlp::Batch& batch, const auto& find) {
  if (!batch.client || batch.client->withheld_from.empty()) return false;
  return std::ranges::all_of(find(), [&](const auto& each) {
    return contains(batch.client->withheld_from, outgoing::number_of(each));
  });
}

Result<> offer_to(const ConsumerPointer& next, const otlp::Batch& batch) {
  if (is_withheld(batch, [&] { return destinations_of(*next, batch.signal); })) return {};
  Result<> taken = otlp::check_escapes(batch);
  if (taken) taken = offer_whole(*next, batch);
  return halve_if_too_large(std::move(taken), *next, batch);
}
Result<> offer_to(Outputs* next, const otlp::Batch& batch) { return next->receive(batch); }

// Wraps one of several outputs. If that output fails a batch after accepting it, the source learns
// that only this output needs the batch again.
class BranchConsumer final : public Consumer {
 public:
  explicit BranchConsumer(Delivery::Branch branch) : branch_(branch) {}

  Result<> receive(const otlp::Batch& batch) override {
    if (!batch.delivery || !batch.delivery->follows_branches()) return offer_to(next(), batch);
    Delivery::Branch branch = branch_;
    branch.way = batch.delivery->way_before_fork();
    if (batch.delivery->skips(branch)) return {};
    otlp::Batch own = batch;
    own.delivery = Delivery::for_branch(batch.delivery, branch);
    return offer_to(next(), own);
  }
  uint64_t fanout() const { return branch_.fanout; }
  ConsumerPointer next() const {
    const MutexLock lock(mutex_);
    return next_;
  }
  void swap_next(ConsumerPointer& other) {
    const MutexLock lock(mutex_);
    next_.swap(other);
  }

 private:
  const Delivery::Branch branch_;
  mutable Mutex mutex_;
  ConsumerPointer next_ GUARDED_BY(mutex_);
};

// Wraps the consumers as the fan-out's branches. Branches in `before` are reused, since a batch
// that some have taken may be retried for the others after a reload. New consumers take over the
// branches of removed ones in order, and the removed ones are left in `consumers`.
std::vector<ConsumerPointer> as_branches(std::vector<ConsumerPointer>& consumers,
                                         const std::vector<ConsumerPointer>& before) {
  std::erase(consumers, nullptr);
  std::vector<std::shared_ptr<BranchConsumer>> unused;
  for (const ConsumerPointer& each : before)
    if (auto branch = std::dynamic_pointer_cast<BranchConsumer>(each)) unused.push_back(branch);
  if (consumers.size() < 2 && unused.empty()) return consumers;
  const uint64_t fanout = unused.empty() ? new_branch_number() : unused.front()->fanout();
  std::vector<ConsumerPointer> branches(consumers.size());
  for (size_t i = 0; i < consumers.size(); ++i) {
    const auto same = std::ranges::find(unused, consumers[i], &BranchConsumer::next);
    if (same == unused.end()) continue;
    branches[i] = *same;
    unused.erase(same);
  }
  for (size_t i = 0, heirs = 0; i < consumers.size(); ++i) {
    if (branches[i]) continue;
    if (heirs == unused.size()) {
      const Delivery::Branch branch{.fanout = fanout, .receiver = new_branch_number()};
      unused.push_back(std::make_shared<BranchConsumer>(branch));
    }
    unused[heirs]->swap_next(consumers[i]);
    branches[i] = unused[heirs++];
  }
  return branches;
}

// The state that a batch's source keeps from one attempt to the next.
struct Handover {
  Event settled;
  std::atomic<bool> is_settled = false;
  Delivery::Settlement settlement;
  DeliveryPointer delivery;  // Kept until all receivers have taken the batch.
};

// Says who retries a batch that was accepted but failed later.
enum class Retrier : unsigned char { source, client };

// A refused batch is retried with the same Delivery object; one that failed later gets a new one.
std::shared_ptr<Handover> begin_handover(std::shared_ptr<void>* kept, Retrier retrier) {
  std::shared_ptr<Handover> last;
  if (kept != nullptr) last = std::static_pointer_cast<Handover>(std::exchange(*kept, nullptr));
  // A delivery that has failed meanwhile would fail the next attempt too.
  if (last && retrier == Retrier::client && last->delivery->has_failed()) last = nullptr;
  if (last && last->delivery) return last;
  auto handover = std::make_shared<Handover>();
  handover->delivery =
      Delivery::create([owner = std::weak_ptr(handover)](const Delivery::Settlement& settlement) {
        const auto waiting = owner.lock();
        if (!waiting) return;
        waiting->settlement = settlement;
        waiting->is_settled = true;
        waiting->settled.notify();
      });
  if (kept != nullptr && retrier != Retrier::client) {
    handover->delivery->follow_branches(last ? last->settlement.failed_branches
                                             : std::vector<Delivery::Branch>());
  }
  return handover;
}

template <class Next>
Task<std::optional<Refusal>> hand_over(Next next, otlp::Batch batch, StopToken stop,
                                       std::shared_ptr<void>* kept, std::function<void()> taken,
                                       Admit admit, Retrier retrier = Retrier::source) {
  std::shared_ptr<Handover> handover = begin_handover(kept, retrier);
  batch.delivery = handover->delivery;
  if (batch.is_stored) batch.delivery->mark_stored();
  if (admit != Admit::within_size) batch.delivery->set_admit(admit);
  if (auto received = offer_to(next, batch); !received) {
    Refusal refusal = Refusal::of(received.error());
    if (kept != nullptr && !refusal.is_permanent) {
      *kept = std::move(handover);
      co_return refusal;
    }
    batch.delivery->fail(std::move(refusal));
  }
  if (taken) taken();
  handover->delivery.reset();
  batch.delivery.reset();
  // In most cases, the telemetry was stored during the call.
  if (!handover->is_settled && co_await handover->settled.wait(std::move(stop)) == Wake::stopped) {
    co_return Refusal{.code = StatusCode::cancelled, .message = "context canceled"};
  }
  if (handover->settlement.outcome == Delivery::Outcome::delivered) co_return std::nullopt;
  if (kept != nullptr && retrier != Retrier::client && !handover->settlement.refusal.is_permanent)
    *kept = handover;
  co_return handover->settlement.refusal;
}

}  // namespace

std::string enum_error(DebugLevel, std::string_view text) {
  return fmt::format("unrecognized debug level \"{}\"", text);
}

Outputs::Outputs(const Options& options)
    : channel_(options.services.find<LiveDebugging>(), options.global_id()),
      stored_(options.services.find<outgoing::StoredData>()) {}

void Outputs::set(const OutputArguments& arguments) {
  // The array is indexed by otlp::Signal. The old consumers are released outside the lock.
  std::array consumers = {arguments.traces, arguments.metrics, arguments.logs};
  decltype(consumers) former;
  const MutexLock lock(mutex_);
  for (size_t i = 0; i < consumers.size(); ++i) {
    former[i] = std::exchange(consumers_[i], as_branches(consumers[i], consumers_[i]));
    // When a single output becomes one of several, it must keep its route, which is found by
    // pointer.
    for (const ConsumerPointer& each : consumers_[i]) {
      const auto* const branch = dynamic_cast<const BranchConsumer*>(each.get());
      if (branch != nullptr && former[i].size() == 1 && branch->next() == former[i].front())
        fanouts_[i].set_receivers({each});
    }
    fanouts_[i].set_receivers(consumers_[i]);
  }
  if (stored_ != nullptr && arguments != OutputArguments()) stored_->note_new_destinations();
}

Result<> Outputs::receive(const otlp::Batch& batch, otlp::Batch* spare) {
  if (is_withheld(batch, [&] { return destinations(batch.signal); })) return {};
  show(batch);
  const auto signal = static_cast<size_t>(batch.signal);
  // With several outputs, none may free the batch, since each of them passes it on separately.
  Result<> taken = otlp::check_escapes(batch);
  if (taken || next_of(batch.signal).size() != 1)
    taken = offer_whole(fanouts_[signal], batch, spare);
  if (!taken && taken.error().kind() == ErrorKind::invalid) {
    // With several outputs, each branch has already halved a batch that was too large.
    const std::vector<ConsumerPointer> next = next_of(batch.signal);
    if (next.size() == 1) return halve_if_too_large(std::move(taken), *next.front(), batch);
  }
  return taken;
}

void Outputs::show(const otlp::Batch& batch) const {
  if (channel_.is_watched()) publish(channel_, batch);
}

std::vector<ConsumerPointer> Outputs::next_of(otlp::Signal signal) const {
  MutexLock lock(mutex_);
  std::vector<ConsumerPointer> consumers = consumers_[static_cast<size_t>(signal)];
  lock.unlock();
  for (ConsumerPointer& consumer : consumers)
    if (const auto* const branch = dynamic_cast<const BranchConsumer*>(consumer.get()))
      consumer = branch->next();
  return consumers;
}

otlp::ClientKeys Outputs::client_keys(otlp::Signal signal) const {
  otlp::ClientKeys keys;
  for (const ConsumerPointer& consumer : next_of(signal))
    keys.add(ask_once(consumer, [&] { return otlp::client_keys_of(consumer); }));
  return keys;
}

outgoing::OutputIdentity Outputs::destinations(otlp::Signal signal) const {
  outgoing::OutputIdentity all;
  for (size_t i = 0; i < otlp::signal_count; ++i) {
    const auto made = static_cast<otlp::Signal>(i);
    if (made != signal && has(signal)) continue;
    for (const ConsumerPointer& consumer : next_of(made)) {
      const auto find = [&] { return destinations_of(*consumer, made); };
      std::ranges::move(ask_once(consumer, find, made), std::back_inserter(all));
    }
  }
  all = with_joined_ways(std::move(all));
  // Retrying a batch for one output of a connector would count it twice in all outputs' totals.
  return has(signal) || !has(otlp::Signal::metrics) ? all : as_one_backend(all);
}

void publish(const LiveDebugging::Channel& channel, const otlp::Batch& batch) {
  LiveData data{.type = batch.signal == otlp::Signal::traces    ? LiveDataType::otel_trace
                        : batch.signal == otlp::Signal::metrics ? LiveDataType::otel_metric
                                                                : LiveDataType::otel_log,
                .count = batch.items};
  // The JSON of a larger batch would hardly fit into the buffer of live debugging.
  constexpr size_t shown_bytes_max = 8 << 20;
  if (channel.is_read() && batch.encoded.size() <= shown_bytes_max) {
    wire::append_otlp_json(batch.signal, batch.encoded, data.records.emplace_back());
  }
  channel.publish(data);
}

Task<std::optional<Refusal>> deliver(Outputs& outputs, otlp::Batch batch, StopToken stop,
                                     std::shared_ptr<void>* kept, Admit admit) {
  return hand_over(&outputs, std::move(batch), std::move(stop), kept, nullptr, admit);
}

Task<std::optional<Refusal>> deliver_for_client(Outputs& outputs, otlp::Batch batch, StopToken stop,
                                                std::shared_ptr<void>* kept, Admit admit) {
  return hand_over(&outputs, std::move(batch), std::move(stop), kept, nullptr, admit,
                   Retrier::client);
}

Task<std::optional<Refusal>> deliver(ConsumerPointer consumer, otlp::Batch batch, StopToken stop,
                                     std::shared_ptr<void>* kept, std::function<void()> taken,
                                     Admit admit) {
  return hand_over(std::move(consumer), std::move(batch), std::move(stop), kept, std::move(taken),
                   admit);
}

}  // namespace alloy::otelcol
