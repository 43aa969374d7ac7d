#include "components/otelcol/shared/processing/held_output.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/backoff.h"
#include "component/tentative_host.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "signals/otlp/client_keys.h"

namespace alloy::otelcol {
namespace {

// An output that is only full for a moment doesn't make the component unhealthy.
constexpr Duration held_unhealthy_after = 5s;
constexpr Duration held_dead_after = 1min;
constexpr Duration held_disk_pause = 10s;
// At the end, outputs have this long to confirm what they have taken.
constexpr Duration held_confirmation_wait = 2s;

}  // namespace

struct HeldOutput::Attempt {
  // This is kept until the consumer takes the batch. It tells later fan-outs who has it already.
  DeliveryPointer delivery;
  Delivery::Settlement settlement;
  std::atomic<bool> is_settled = false;
  std::atomic<bool> is_awaited = false;  // It wasn't settled during the call.
};

HeldOutput::HeldOutput(const Options& component, otlp::Signal signal, Limits limits)
    : component_(component),
      signal_(signal),
      limits_(limits),
      files_(component.data_path + "/unsent"),
      held_items_(component.metrics.gauge(
          "otelcol_processor_unsent_items",
          "Items that wait for a next component, counted once for each of them.",
          flow::waiting(flow_signal_of(signal)))) {
  const MutexLock lock(mutex_);
  recover();
}

void HeldOutput::recover() {
  for (const uint64_t number : files_.list()) {
    last_number_ = number;
    auto batch = files_.read(number);
    if (!batch) {
      component_.logger.error("an unsent batch can't be read", {{"err", batch.error()}});
      if (batch.error().kind() != ErrorKind::invalid) continue;  // The next start tries again.
      component_.metrics
          .counter("otelcol_processor_unsent_files_damaged_total",
                   "Files of unsent batches that were damaged.",
                   flow::lost(flow_signal_of(signal_), "damaged"))
          .add();
      files_.remove(number);
      continue;
    }
    for (const std::string& name : batch->outputs) lane_named(name);
    Lane& lane = lane_named(batch->output);
    const Entry& entry =
        lane.waiting.emplace_back(Entry{.number = number,
                                        .items = otlp::count_items(signal_, batch->encoded),
                                        .bytes = batch->encoded.size(),
                                        .sender = std::move(batch->sender),
                                        .has_file = true});
    lane.bytes += entry.bytes;
    held_items_.add(static_cast<double>(entry.items));
  }
}

HeldOutput::Lane& HeldOutput::lane_named(const std::string& name) {
  const auto found = std::ranges::find(lanes_, name, &Lane::name);
  return found != lanes_.end() ? *found : lanes_.emplace_back(Lane{.name = name});
}

void HeldOutput::set_consumers(const std::vector<ConsumerPointer>& consumers) {
  const MutexLock lock(mutex_);
  const bool loses_output = std::ranges::any_of(lanes_, [&](const Lane& lane) {
    return std::ranges::none_of(consumers, [&](const ConsumerPointer& consumer) {
      return consumer != nullptr && consumer->capsule_display() == lane.name;
    });
  });
  if (loses_output && postpones_loss(component_.host)) return;
  std::deque<Lane> before = std::exchange(lanes_, {});
  std::vector<size_t> added;
  for (const ConsumerPointer& consumer : consumers) {
    if (consumer == nullptr) continue;
    std::string name = consumer->capsule_display();
    auto known = std::ranges::find(before, consumer, &Lane::consumer);
    if (known == before.end()) known = std::ranges::find(before, name, &Lane::name);
    if (known == before.end()) {
      added.push_back(lanes_.size());
      lanes_.push_back({.name = std::move(name)});
    } else {
      lanes_.push_back(std::move(*known));
      before.erase(known);
    }
    lanes_.back().consumer = consumer;
  }
  // Removed and added outputs are paired in their order, and count as renamed.
  for (size_t i = 0; i < added.size() && !before.empty(); ++i, before.pop_front()) {
    Lane& lane = lanes_[added[i]];
    std::swap(lane, before.front());
    lane.consumer = before.front().consumer;
    rename(lane, before.front().name);
  }
  if (lanes_.empty()) {
    // The backlog waits for a configuration that has an output again.
    lanes_.swap(before);
    std::erase_if(lanes_, [](const Lane& lane) { return lane.bytes == 0; });
    for (Lane& lane : lanes_) lane.consumer = nullptr;
  }
  for (Lane& lane : before) {
    for (const Entry& entry : lane.unconfirmed) forget(lane, entry);
    while (!lane.waiting.empty()) lose_first(lane, "output_removed", "the output was removed");
  }
  for (Lane& lane : lanes_) lane.is_paused = false;
  judge();
  changed_->notify();
}

// The lane's files get the new name too, or the next start would take its output for removed.
void HeldOutput::rename(Lane& lane, std::string name) {
  lane.name = std::move(name);
  lane.refusing_since.reset();
  for (std::deque<Entry>* entries : {&lane.unconfirmed, &lane.waiting}) {
    for (Entry& entry : *entries) {
      if (entries == &lane.waiting) entry.attempt.reset();
      if (entry.has_file && load(entry) && store(lane, entry)) entry.encoded.reset();
    }
  }
}

void HeldOutput::send(std::shared_ptr<std::string> encoded, size_t items,
                      const std::string& sender) {
  const MutexLock lock(mutex_);
  for (Lane& lane : lanes_) {
    lane.waiting.push_back({.number = ++last_number_,
                            .items = items,
                            .bytes = encoded->size(),
                            .sender = sender,
                            .encoded = encoded});
    lane.bytes += encoded->size();
    held_items_.add(static_cast<double>(items));
    advance(lane);
    if (!lane.waiting.empty()) changed_->notify();
  }
  judge();
}

Result<> HeldOutput::check_room() const {
  if (!is_blocked_) return {};
  return fail(component_.global_id() + " waits until the next component takes what it has made",
              ErrorKind::full);
}

void HeldOutput::advance(Lane& lane) {
  collect_outcomes(lane);
  while (!lane.waiting.empty() && !lane.is_paused &&
         lane.unconfirmed_bytes < limits_.unconfirmed_bytes) {
    offer_first(lane);
    collect_outcomes(lane);
  }
  if (lane.waiting.empty()) return;
  if (!lane.refusing_since) {
    lane.refusing_since = component_.clock.steady();
    if (!lane.is_paused) lane.refusal = "it doesn't confirm what it has taken";
  }
  store_waiting(lane);
}

void HeldOutput::collect_outcomes(Lane& lane) {
  for (auto each = lane.unconfirmed.begin(); each != lane.unconfirmed.end();) {
    // The flag is set before is_settled is read again, so that check or the event sees the outcome.
    if (!each->attempt->is_settled) each->attempt->is_awaited = true;
    if (!each->attempt->is_settled) {
      ++each;
      continue;
    }
    Entry entry = std::move(*each);
    each = lane.unconfirmed.erase(each);
    lane.unconfirmed_bytes -= entry.bytes;
    const Delivery::Settlement& settlement = entry.attempt->settlement;
    // Whoever gives up a batch after taking it counts the loss.
    if (settlement.outcome == Delivery::Outcome::delivered || settlement.refusal.is_permanent) {
      lane.refusing_since.reset();
      forget(lane, entry);
      continue;
    }
    pause(lane, settlement.refusal.message);
    if (!entry.has_file && store(lane, entry)) entry.encoded.reset();
    const auto place = std::ranges::upper_bound(lane.waiting, entry.number, {}, &Entry::number);
    lane.waiting.insert(place, std::move(entry));
  }
}

void HeldOutput::offer_first(Lane& lane) {
  Entry& entry = lane.waiting.front();
  if (lane.consumer == nullptr) return pause(lane, "there is no output");
  if (const auto loaded = load(entry); !loaded) {
    const ErrorKind kind = loaded.error().kind();
    const bool is_gone = kind == ErrorKind::invalid || kind == ErrorKind::not_found;
    return is_gone ? lose_first(lane, "damaged", loaded.error().message())
                   : pause(lane, loaded.error().message());
  }
  if (!entry.attempt || !entry.attempt->delivery) {
    const auto last = std::exchange(entry.attempt, std::make_shared<Attempt>());
    entry.attempt->delivery =
        Delivery::create([owner = std::weak_ptr(entry.attempt),
                          changed = changed_](const Delivery::Settlement& how) {
          const auto attempt = owner.lock();
          if (!attempt) return;
          attempt->settlement = how;
          attempt->is_settled = true;
          if (attempt->is_awaited) changed->notify();
        });
    entry.attempt->delivery->follow_branches(last ? last->settlement.failed_branches
                                                  : std::vector<Delivery::Branch>());
  }
  const auto taken = lane.consumer->receive({.signal = signal_,
                                             .encoded = *entry.encoded,
                                             .items = entry.items,
                                             .delivery = entry.attempt->delivery,
                                             .client = otlp::decode_client(entry.sender),
                                             .memory = entry.encoded});
  if (!taken) {
    const bool is_final = taken.error().kind() == ErrorKind::invalid;
    return is_final ? lose_first(lane, "refused", taken.error().message())
                    : pause(lane, taken.error().message());
  }
  entry.attempt->delivery.reset();
  lane.unconfirmed_bytes += entry.bytes;
  lane.unconfirmed.push_back(std::move(entry));
  lane.waiting.pop_front();
}

void HeldOutput::pause(Lane& lane, std::string refusal) {
  lane.is_paused = true;
  lane.refusal = std::move(refusal);
  if (!lane.refusing_since) lane.refusing_since = component_.clock.steady();
}

Result<> HeldOutput::store(const Lane& lane, Entry& entry) {
  const SteadyTime now = component_.clock.steady();
  if (now < disk_again_) return fail("the disk has refused a moment ago");
  UnsentBatch batch{.output = lane.name, .sender = entry.sender, .encoded = *entry.encoded};
  for (const Lane& each : lanes_) batch.outputs.push_back(each.name);
  auto written = files_.write(entry.number, batch);
  if (written) {
    entry.has_file = true;
  } else if (!is_ending_) {
    disk_again_ = now + held_disk_pause;
    component_.logger.warn("refused batches can only be kept in memory",
                           {{"err", written.error()}});
  }
  return written;
}

Result<> HeldOutput::load(Entry& entry) {
  if (entry.encoded) return {};
  TRY(UnsentBatch batch, files_.read(entry.number));
  entry.encoded = std::make_shared<std::string>(std::move(batch.encoded));
  return {};
}

// The first batch stays in memory too, because it is offered again and again.
void HeldOutput::store_waiting(Lane& lane) {
  for (Entry& entry : lane.waiting) {
    if (!entry.has_file && !store(lane, entry)) return;
    if (&entry != &lane.waiting.front()) entry.encoded.reset();
  }
}

void HeldOutput::forget(Lane& lane, const Entry& entry) {
  if (entry.has_file) files_.remove(entry.number);
  ASSERT(lane.bytes >= entry.bytes);
  lane.bytes -= entry.bytes;
  held_items_.add(-static_cast<double>(entry.items));
}

void HeldOutput::lose_first(Lane& lane, std::string_view reason, std::string_view why) {
  lose(lane, lane.waiting.front(), reason, why);
  lane.waiting.pop_front();
}

void HeldOutput::lose(Lane& lane, const Entry& entry, std::string_view reason,
                      std::string_view why) {
  component_.metrics
      .counter(fmt::format("otelcol_processor_refused_{}_total", otlp::items_name_of(signal_)),
               "Items that are lost because a next component did not take them.",
               flow::lost(flow_signal_of(signal_)), {{"reason", std::string(reason)}})
      .add(static_cast<double>(entry.items));
  component_.logger.error("Dropping data that a next component did not take",
                          {{"output", lane.name}, {"err", why}, {"items", entry.items}});
  forget(lane, entry);
}

// Decides whether new input is refused, and whether dead outputs lose something instead.
void HeldOutput::judge() {
  const bool is_any_current =
      std::ranges::any_of(lanes_, [](const Lane& lane) { return lane.waiting.empty(); });
  bool is_blocked = !lanes_.empty() && !is_any_current;
  for (Lane& lane : lanes_) {
    if (lane.bytes <= limits_.backlog_bytes || lane.waiting.empty()) continue;
    const bool is_dead =
        lane.refusing_since && component_.clock.steady() - *lane.refusing_since >= held_dead_after;
    is_blocked = is_blocked || !is_dead;
    while (is_dead && is_any_current && !is_ending_ && lane.bytes > limits_.backlog_bytes &&
           !lane.waiting.empty()) {
      lose_first(lane, "backlog_is_full", lane.refusal);
    }
    // At the end, everything is made at once, which may be more than there is memory for.
    if (is_ending_ && !lane.waiting.back().has_file) {
      lose(lane, lane.waiting.back(), "not_stored", "the disk refuses it too");
      lane.waiting.pop_back();
    }
  }
  is_blocked_ = is_blocked;
}

void HeldOutput::report_health() {
  const SteadyTime now = component_.clock.steady();
  const auto stuck = std::ranges::find_if(lanes_, [now](const Lane& lane) {
    return lane.refusing_since && now - *lane.refusing_since >= held_unhealthy_after;
  });
  const bool was_unhealthy = std::exchange(is_unhealthy_, stuck != lanes_.end());
  if (!is_unhealthy_) {
    if (was_unhealthy) component_.host.set_health(HealthState::healthy, "the outputs take data");
    return;
  }
  size_t items = 0;
  for (const Entry& entry : stuck->waiting) items += entry.items;
  std::string message =
      fmt::format("{} items wait for {}{}: {}", items, stuck->name,
                  is_blocked_ ? ", and new input is refused" : "", stuck->refusal);
  if (!was_unhealthy) component_.logger.warn("an output takes nothing", {{"err", message}});
  component_.host.set_health(HealthState::unhealthy, std::move(message));
}

bool HeldOutput::retry() {
  const MutexLock lock(mutex_);
  for (Lane& lane : lanes_) {
    lane.is_paused = false;
    advance(lane);
    if (lane.bytes == 0) lane.refusing_since.reset();
  }
  judge();
  report_health();
  return std::ranges::any_of(lanes_, [](const Lane& lane) { return !lane.waiting.empty(); });
}

Task<> HeldOutput::run(StopToken stop) {
  Backoff backoff(50ms, 1s);
  while (!stop.stop_requested()) {
    const double before = held_items_.value();
    const bool is_waiting = retry();
    if (!is_waiting || held_items_.value() < before) backoff.reset();
    if (is_waiting) {
      co_await component_.clock.sleep(backoff.next(), stop);
    } else {
      co_await changed_->wait(stop);
    }
  }
}

void HeldOutput::begin_end() {
  const MutexLock lock(mutex_);
  is_ending_ = true;
  disk_again_ = SteadyTime::min();
}

bool HeldOutput::has_unconfirmed() {
  const MutexLock lock(mutex_);
  for (Lane& lane : lanes_) advance(lane);
  return std::ranges::any_of(lanes_, [](const Lane& lane) { return !lane.unconfirmed.empty(); });
}

Task<> HeldOutput::finish() {
  retry();
  // The wait is for other threads, so it is real time even where the component's clock isn't.
  const SteadyTime until = real_clock().steady() + held_confirmation_wait;
  while (has_unconfirmed() && real_clock().steady() < until) {
    co_await changed_->wait({}, until - real_clock().steady());
  }
  store_rest();
}

void HeldOutput::store_rest() {
  const MutexLock lock(mutex_);
  for (Lane& lane : lanes_) {
    // An unconfirmed batch may arrive twice, but it mustn't be lost.
    for (Entry& entry : lane.unconfirmed) lane.waiting.push_back(std::move(entry));
    size_t stored = 0;
    while (!lane.waiting.empty()) {
      Entry& entry = lane.waiting.front();
      if (const auto kept = entry.has_file ? Result<>() : store(lane, entry); !kept) {
        lose_first(lane, "not_stored", kept.error().message());
        continue;
      }
      stored += entry.items;
      lane.waiting.pop_front();
    }
    if (stored == 0) continue;
    component_.logger.warn("unsent data waits on disk for the next start of this component",
                           {{"output", lane.name}, {"items", stored}, {"folder", files_.folder()}});
  }
  lanes_.clear();
}

}  // namespace alloy::otelcol
