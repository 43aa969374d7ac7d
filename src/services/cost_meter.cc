#include "services/cost_meter.h"

#include <algorithm>
#include <limits>

namespace alloy {
namespace {

constexpr Duration counting_time = 30min;
constexpr float active_seconds = 5 * 60;  // As long as queries see a series without samples.
constexpr float warm_up_seconds = 2 * 60;
constexpr float growth_seconds = 10 * 60;
constexpr float end_of_time = std::numeric_limits<float>::infinity();

Duration as_duration(float seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<float>(seconds));
}

}  // namespace

size_t sample_bytes(const Series& series, const LabelPool& pool) {
  size_t bytes = 21;  // The value, the timestamp and the frames around them.
  for (const LabelId label : series.labels()) bytes += pool.encoded(label).size();
  return bytes;
}

CostMeter::CostMeter(SeriesStore& store, const Clock& clock, MemoryBudget& memory)
    : store_(store), clock_(clock), tidying_(memory.on_rest([this] { tidy(); })) {}

CostMeter::~CostMeter() {
  tidying_.reset();
  forget(metrics_, end_of_time);
  forget(logs_, end_of_time);
}

void CostMeter::count(const MetricBatch& batch) {
  if (!is_counting_.load(std::memory_order_relaxed)) return;
  const MutexLock lock(mutex_);
  if (!is_counting_) return;
  const float now_s = seconds();
  for (const Sample& sample : batch.samples) {
    note(metrics_, *sample.series, now_s, 0);
    metrics_[sample.series->slot()].has_ended = is_stale_marker(sample.value) ? 1 : 0;
  }
  for (const auto& [series, time_ms, histogram] : batch.histograms) {
    note(metrics_, *series, now_s, 30 + histogram->bucket_count() * (histogram->is_float ? 8 : 2));
    metrics_[series->slot()].has_ended = is_stale_marker(histogram->sum) ? 1 : 0;
  }
}

void CostMeter::count(const LogBatch& batch) {
  if (!is_counting_.load(std::memory_order_relaxed)) return;
  const MutexLock lock(mutex_);
  if (!is_counting_) return;
  const float now_s = seconds();
  for (const LogEntry& entry : batch.entries) {
    size_t bytes = entry.line.size();
    for (const Label& label : entry.structured_metadata)
      bytes += label.name.size() + label.value.size();
    note(logs_, *entry.labels, now_s, bytes);
  }
}

Costs CostMeter::look(Signal signal) {
  const MutexLock lock(mutex_);
  looked_ = clock_.steady();
  if (!is_counting_.exchange(true)) began_ = looked_;
  const float now_s = seconds();
  const float then_s = std::min(now_s, std::max(warm_up_seconds, now_s - growth_seconds));
  Costs costs{.counted_time = as_duration(now_s), .growth_time = as_duration(now_s - then_s)};
  const std::vector<Entry>& entries = signal == Signal::metrics ? metrics_ : logs_;
  costs.series.reserve(entries.size());
  for (const Entry& entry : entries) {
    if (entry.series == no_series) continue;
    const float end_s = entry.last_s + (entry.has_ended ? 0 : active_seconds);
    const bool is_active = end_s > now_s;
    // Lines come in bursts, so their rate is the average of the whole time.
    const float rate = signal == Signal::logs
                           ? static_cast<float>(entry.bytes) / std::max(now_s, 1.0F)
                           : (is_active ? bytes_per_second(entry) : 0);
    costs.series.push_back({.series = store_.share(store_.at(entry.series)),
                            .bytes_per_second = rate,
                            .is_active = is_active,
                            .was_active = entry.first_s <= then_s && end_s > then_s});
  }
  return costs;
}

void CostMeter::tidy() {
  if (!is_counting_) return;
  const MutexLock lock(mutex_);
  is_counting_ = clock_.steady() - looked_ < counting_time;
  const float last_before_s =
      is_counting_ ? seconds() - growth_seconds - active_seconds : end_of_time;
  forget(metrics_, last_before_s);
  forget(logs_, last_before_s);
}

float CostMeter::seconds() const {
  return std::chrono::duration<float>(clock_.steady() - began_).count();
}

void CostMeter::note(std::vector<Entry>& entries, const Series& series, float now_s, size_t bytes) {
  if (series.slot() >= entries.size()) entries.resize(store_.slots());
  Entry& entry = entries[series.slot()];
  if (entry.series == no_series)
    entry = {.series = store_.number_of(*store_.share(series).detach()), .first_s = now_s};
  entry.last_s = now_s;
  ++entry.items;
  entry.bytes += bytes;
}

void CostMeter::forget(std::vector<Entry>& entries, float last_before_s) {
  for (Entry& entry : entries) {
    if (entry.series == no_series || entry.last_s >= last_before_s) continue;
    store_.release(store_.at(entry.series));
    entry = {};
  }
  if (last_before_s == end_of_time) entries = std::vector<Entry>();
}

// The rate is known from the second scrape on.
float CostMeter::bytes_per_second(const Entry& entry) const {
  const float span_s = entry.last_s - entry.first_s;
  if (span_s < 0.5F) return 0;
  const size_t bytes = sample_bytes(store_.at(entry.series), store_.pool()) +
                       entry.bytes / std::max(entry.items, 1U);
  return static_cast<float>(bytes) * static_cast<float>(entry.items - 1) / span_s;
}

}  // namespace alloy
