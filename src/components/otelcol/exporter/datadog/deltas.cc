#include "components/otelcol/exporter/datadog/deltas.h"

#include <algorithm>
#include <utility>

namespace alloy::otelcol::exporter_datadog {

Deltas::Deltas(Clock& clock, MetricRegistry& metrics, MemoryBudget* memory)
    : clock_(clock),
      forgotten_(metrics.counter(
          "otelcol_exporter_datadog_streams_forgotten_total",
          "Counters that were forgotten before their time because there are too many.")),
      series_(memory) {}

void Deltas::set_lifetime(Duration lifetime) {
  const MutexLock lock(mutex_);
  lifetime_ = lifetime;
}

Deltas::Answer Deltas::take(std::string_view series, uint64_t start, uint64_t time, double value,
                            Changes& changes) {
  const MutexLock lock(mutex_);
  // Series expire by their points' timestamps, so they aren't forgotten while a backlog waits.
  const auto present = static_cast<uint64_t>(clock_.wall().time_since_epoch().count());
  const SteadyTime now = newest_ = std::max(newest_, SteadyTime(Duration(std::min(time, present))));
  series_.forget(now - lifetime_);
  const otlp::Digest key = otlp::Digest().add(series);
  Last* const known = series_.find_or_replace(key, now, series_max, forgotten_);
  if (known == nullptr) return {.kind = Answer::Kind::late};
  Last& last = *known;
  // One point from a wrong clock mustn't make all later ones late.
  const uint64_t plausible_max = present + 1h / 1ns;
  const bool was_wrong = last.time > plausible_max && time <= plausible_max;
  if (last.is_known && time <= last.time && !was_wrong) return {Answer::Kind::late, 0};
  changes.emplace_back(key, last);
  const Last before = std::exchange(last, Last{.is_known = true, .time = time, .value = value});
  if (was_wrong && value < before.value) return {Answer::Kind::late, 0};
  const bool began_anew =
      !before.is_known || (start != 0 && start > before.time) || value < before.value;
  if (began_anew) return {Answer::Kind::first, value};
  return {Answer::Kind::rise, value - before.value};
}

void Deltas::undo(const Changes& changes) {
  const MutexLock lock(mutex_);
  for (auto change = changes.rbegin(); change != changes.rend(); ++change)
    if (Last* last = series_.find(change->first, newest_)) *last = change->second;
}

}  // namespace alloy::otelcol::exporter_datadog
