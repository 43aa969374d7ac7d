#include "services/pages/flow_meter.h"

#include <algorithm>

namespace alloy::pages {
namespace {

constexpr int64_t rate_steps = 6;  // Rates cover two minutes: two default scrapes.

size_t place_of(int64_t step) { return static_cast<size_t>(step) % history_steps; }

// Tells whether a flow figure is a gauge rather than a counter.
bool is_level(Part part) { return part == Part::waiting || part == Part::no_input; }

double seconds_in(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

FlowMeter::FlowMeter(Clock& clock, std::function<void(MetricSink&)> collect)
    : clock_(clock), collect_(std::move(collect)), started_(clock.steady()) {}

void FlowMeter::count() {
  FlowSink sink;
  collect_(sink);
  const MutexLock lock(mutex_);
  take(sink.take());
}

RatesByComponent FlowMeter::measure() {
  count();
  const MutexLock lock(mutex_);
  RatesByComponent rates;
  for (const auto& [id, meters] : meters_)
    for (const Meter& meter : meters) rates[id].push_back(rate_of(meter));
  return rates;
}

// Advances to `step`, and clears the history steps that have begun since the last call.
void FlowMeter::go_to(int64_t step) {
  const int64_t first = std::max(step_ + 1, step - static_cast<int64_t>(history_steps) + 1);
  for (int64_t next = first; next <= step; ++next)
    for (auto& [id, meters] : meters_)
      for (Meter& meter : meters) meter.counted[place_of(next)] = 0;
  step_ = std::max(step_, step);
}

// Spreads an increase evenly over the time since the last reading. Readings don't keep to the
// steps, so booking it where it was read would show spikes that didn't happen.
void FlowMeter::book(Meter& meter, double added, Duration now) const {
  if (now <= last_read_) {
    meter.counted[place_of(step_)] += static_cast<float>(added);
    return;
  }
  const int64_t oldest = step_ - static_cast<int64_t>(history_steps) + 1;
  for (int64_t step = std::max(last_read_ / history_step, oldest); step <= step_; ++step) {
    const Duration overlap =
        std::min(now, (step + 1) * history_step) - std::max(last_read_, step * history_step);
    meter.counted[place_of(step)] +=
        static_cast<float>(added * seconds_in(overlap) / seconds_in(now - last_read_));
  }
}

void FlowMeter::take(FlowsByComponent flows) {
  const Duration elapsed = clock_.steady() - started_;
  go_to(elapsed / history_step);
  std::erase_if(meters_, [&](const auto& entry) { return !flows.contains(entry.first); });
  for (auto& [id, now] : flows) {
    std::vector<Meter>& meters = meters_[id];
    for (Flow& flow : now) {
      auto meter = std::ranges::find_if(
          meters, [&](const Meter& known) { return known.flow.is_same(flow); });
      if (meter == meters.end()) {
        meters.push_back({.flow = {flow.signal, flow.part, flow.reason, 0}});
        meter = std::prev(meters.end());
      }
      const double before = meter->flow.total;
      // The counters of a component that was created again start at 0.
      const double added = flow.total >= before ? flow.total - before : flow.total;
      if (is_level(flow.part))
        meter->counted[place_of(step_)] = static_cast<float>(flow.total);
      else
        book(*meter, added, elapsed);
      meter->flow.total = flow.total;
    }
    // A queue that is empty is not mentioned any more.
    for (Meter& meter : meters) {
      const bool is_gone =
          std::ranges::none_of(now, [&](const Flow& flow) { return flow.is_same(meter.flow); });
      if (!is_gone || !is_level(meter.flow.part)) continue;
      meter.flow.total = 0;
      meter.counted[place_of(step_)] = 0;
    }
  }
  last_read_ = elapsed;
}

FlowRate FlowMeter::rate_of(const Meter& meter) const {
  const auto rate_over = [&](int64_t steps) {
    mutex_.assume_held();
    const int64_t first = std::max<int64_t>(0, step_ - steps + 1);
    double counted = 0;
    for (int64_t step = first; step <= step_; ++step)
      counted += static_cast<double>(meter.counted[place_of(step)]);
    return counted / std::max(seconds_in(last_read_ - first * history_step), 1.0);
  };
  FlowRate rate{.signal = meter.flow.signal,
                .part = meter.flow.part,
                .reason = meter.flow.reason,
                .total = meter.flow.total};
  const bool is_amount = is_level(meter.flow.part);
  rate.rate = is_amount ? meter.flow.total : rate_over(rate_steps);
  const auto step_seconds = static_cast<float>(seconds_in(history_step));
  for (size_t i = 0; i < history_steps; ++i) {
    const int64_t step = step_ - static_cast<int64_t>(history_steps - 1 - i);
    if (step < 0) continue;
    rate.history[i] = meter.counted[place_of(step)] / (is_amount ? 1 : step_seconds);
  }
  // The present step may have only just begun, so the one before it counts too.
  if (!is_amount) rate.history.back() = static_cast<float>(rate_over(2));
  return rate;
}

}  // namespace alloy::pages
