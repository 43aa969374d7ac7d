// Decides which scrapes may begin and which have to wait.
#include "services/scrape_gate.h"

#include <algorithm>

namespace alloy {
namespace {

// While scrapes wait, the threads are checked this often for free time.
constexpr Duration probe_interval = 5ms;
constexpr Duration memory_interval = 50ms;
// A timer delay below `on_time` means idle threads; above `too_late`, overloaded ones.
constexpr Duration on_time = 1ms;
constexpr Duration too_late = 4ms;
// The initial limit of parallel scrapes is this many times the minimum.
constexpr double window_start = 4;
// The free memory that is required for each target that is scraped for the first time.
constexpr uint64_t new_bytes = 2 << 20;
constexpr double window_max = 10'000;
// The limit of parallel scrapes grows and shrinks by this fraction.
constexpr double step = 1.0 / 8;
constexpr double average_weight = 1.0 / 16;

bool is_full(MemoryBudget& memory) {
  return memory.is_at_least(MemoryLevel::full) || memory.is_headroom_short();
}

}  // namespace

struct ScrapeGate::Waiter {
  Turn turn;
  SteadyTime since;
  StopSource wake;
  bool is_admitted = false;  // Guarded by the gate's mutex.
};

ScrapeGate::ScrapeGate(Clock& clock, MemoryBudget& memory, unsigned threads)
    : clock_(clock),
      memory_(memory),
      window_min_(2 + 2 * threads),
      window_(window_start * window_min_) {}

// Scrapes that need memory get it while there is some, a few at a time.
bool ScrapeGate::has_room(bool needs_memory) {
  if (static_cast<double>(under_way_) >= window_) return false;
  if (needs_memory && new_under_way_ > 0 && memory_.room() / new_bytes <= new_under_way_)
    return false;
  return !needs_memory || !is_full(memory_);
}

void ScrapeGate::take(const Turn& turn, double intervals_waited) {
  ++under_way_;
  if (turn.needs_memory) ++new_under_way_;
  waited_ += (intervals_waited - waited_) * average_weight;
}

bool ScrapeGate::admit_at_once(Turn& turn) {
  if (!waiting_[turn.needs_memory].empty() || !has_room(turn.needs_memory)) return false;
  turn.place.reset();
  take(turn, 0);
  return true;
}

bool ScrapeGate::try_to_enter(Turn& turn) {
  const MutexLock lock(mutex_);
  return admit_at_once(turn);
}

Task<ScrapeGate::Verdict> ScrapeGate::enter(Turn* turn, SteadyTime until, StopToken stop) {
  const auto waiter = std::make_shared<Waiter>();
  {
    const MutexLock lock(mutex_);
    waiter->since = clock_.steady();
    if (admit_at_once(*turn)) co_return Verdict::admitted;
    // The scrape that has waited longest, relative to its interval, comes first.
    if (!turn->place) {
      const double allowed = waited_ * static_cast<double>(turn->interval.count());
      turn->place = waiter->since.time_since_epoch().count() + static_cast<int64_t>(allowed);
    }
    waiter->turn = *turn;
    waiting_[turn->needs_memory].emplace(*turn->place, waiter);
  }
  crowded_.notify();
  // The metrics are registered outside the lock, since they take it themselves.
  if (metrics_ != nullptr)
    std::call_once(are_metrics_registered_, [this] { register_metrics(*metrics_); });
  {
    const std::stop_callback on_stop(stop, [&] { waiter->wake.request_stop(); });
    co_await clock_.sleep_until(until, waiter->wake.get_token());
  }
  const MutexLock lock(mutex_);
  if (waiter->is_admitted) {
    turn->place.reset();
    co_return Verdict::admitted;
  }
  Queue& queue = waiting_[turn->needs_memory];
  const auto [first, last] = queue.equal_range(*turn->place);
  queue.erase(std::find_if(first, last, [&](const auto& entry) { return entry.second == waiter; }));
  if (stop.stop_requested()) co_return Verdict::interrupted;
  const bool lacks_memory = turn->needs_memory && is_full(memory_);
  co_return lacks_memory ? Verdict::no_memory : Verdict::overloaded;
}

void ScrapeGate::admit_waiting() {
  for (;;) {
    Queue* next = nullptr;
    for (const bool needs_memory : {false, true}) {
      Queue& queue = waiting_[needs_memory];
      if (queue.empty() || !has_room(needs_memory)) continue;
      if (next == nullptr || queue.begin()->first < next->begin()->first) next = &queue;
    }
    if (next == nullptr) return;
    const std::shared_ptr<Waiter> waiter = std::move(next->begin()->second);
    next->erase(next->begin());
    const Duration waited = clock_.steady() - waiter->since;
    take(waiter->turn,
         static_cast<double>(waited.count()) /
             static_cast<double>(std::max<int64_t>(1, waiter->turn.interval.count())));
    waiter->is_admitted = true;
    waiter->wake.request_stop();
  }
}

void ScrapeGate::leave(const Turn& turn) {
  const MutexLock lock(mutex_);
  --under_way_;
  if (turn.needs_memory) --new_under_way_;
  admit_waiting();
  // Shrink the limit of parallel scrapes, which may have grown for slow targets that are gone.
  const double usual = window_start * window_min_;
  if (window_ > usual && static_cast<double>(under_way_) < window_ / 2)
    window_ = std::max(usual, window_ * (1 - average_weight / 4));
}

void ScrapeGate::set_series(Turn& turn, size_t series) {
  const size_t former = std::exchange(turn.series, series);
  if (series == former) return;
  series_ += series - former;
  if (former == 0) ++known_targets_;
  if (series == 0) --known_targets_;
}

bool ScrapeGate::has_many_series() const {
  constexpr uint64_t limit_bytes_per_spared_series = 2 << 10;
  return series_ > memory_.limit() / limit_bytes_per_spared_series;
}

bool ScrapeGate::must_give_way(const Turn& turn) {
  if (turn.series == 0 || !memory_.is_at_least(MemoryLevel::over) || !has_many_series())
    return false;
  // Dropping a small target frees little, and it may be the one that reports the shortage.
  if (2 * turn.series * known_targets_ < series_) return false;
  memory_.note_shortage();
  return true;
}

// The size of a new target is unknown at its admission, so those that were admitted together may
// have used up the memory by now.
bool ScrapeGate::must_drop_page(const Turn& turn) {
  return turn.needs_memory ? is_full(memory_) : must_give_way(turn);
}

// Adjusts the scrape limit to the timer's delay. Returns the time until the next probe, or 0.
Duration ScrapeGate::probe(Duration late) {
  const MutexLock lock(mutex_);
  const bool is_crowded = static_cast<double>(under_way_) >= window_;
  const double change = std::max(1.0, window_ * step);
  if (is_crowded && late < on_time) window_ = std::min(window_max, window_ + change);
  if (late > too_late) window_ = std::max(window_min_, window_ - change);
  admit_waiting();
  if (!waiting_[false].empty() || (!waiting_[true].empty() && is_crowded)) return probe_interval;
  return waiting_[true].empty() ? Duration::zero() : memory_interval;
}

Task<> ScrapeGate::run(StopToken stop) {
  while (co_await crowded_.wait(stop) == Wake::notified) {
    for (Duration wait = probe_interval; wait != Duration::zero();) {
      const SteadyTime due = clock_.steady() + wait;
      if (co_await clock_.sleep_until(due, stop) != Wake::elapsed) co_return;
      wait = probe(clock_.steady() - due);
    }
  }
}

void ScrapeGate::register_metrics(MetricRegistry& metrics) {
  const auto gauge = [&](std::string_view name, std::string_view help, auto read) {
    metrics.function(name, help, MetricType::gauge, [this, read] {
      const MutexLock lock(mutex_);
      return static_cast<double>(read(*this));
    });
  };
  gauge("alloy_scrapes_under_way", "Scrapes that have begun and not ended.",
        [](const ScrapeGate& gate) {
          gate.mutex_.assume_held();
          return gate.under_way_;
        });
  gauge("alloy_scrapes_waiting", "Scrapes that wait for others to end, or for memory.",
        [](const ScrapeGate& gate) {
          gate.mutex_.assume_held();
          return gate.waiting_[false].size() + gate.waiting_[true].size();
        });
  gauge("alloy_scrapes_under_way_limit", "So many scrapes may be under way just now.",
        [](const ScrapeGate& gate) {
          gate.mutex_.assume_held();
          return gate.window_;
        });
}

}  // namespace alloy
