#include "services/cost_meter.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/ascii.h"
#include "signals/metrics/active_series.h"

namespace alloy {
namespace {

constexpr Duration counting_time = 30min;
constexpr float active_seconds = std::chrono::duration<float>(active_series_window).count();
// A series without samples for this long has ended, and its bytes are no steady flow any more.
constexpr float flowing_seconds = 5 * 60;
constexpr float warm_up_seconds = 2 * 60;
constexpr float growth_seconds = 10 * 60;
constexpr float end_of_time = std::numeric_limits<float>::infinity();

Duration as_duration(float seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<float>(seconds));
}

// The bytes of a series that has ended are divided over the whole window, so short-lived series add
// up to the rate at which they come. Those from before the window don't count.
float share_per_second(float first_s, float last_s, float now_s) {
  const float window_s = std::clamp(now_s, 1.0F, active_seconds);
  const float before_s = now_s - window_s - first_s;
  const float share = before_s > 0 && last_s > first_s ? 1 - before_s / (last_s - first_s) : 1;
  return std::max(share, 0.0F) / window_s;
}

uint64_t entry_hash(SeriesNumber series, uint32_t tenancy) {
  return (uint64_t{tenancy} << 32 | series) * 0x9e3779b97f4a7c15 >> 32;
}

}  // namespace

std::string tenant_in(const std::map<std::string, std::string>& headers) {
  for (const auto& [name, value] : headers)
    if (ascii::equals_ignoring_case(name, "X-Scope-OrgID")) return value;
  return "";
}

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

void CostMeter::Writer::set_tenancies(const std::set<Tenancy>& tenancies) {
  if (meter_ == nullptr) return;
  const MutexLock lock(meter_->mutex_);
  std::deque<Tenancy>& known = meter_->tenancies_;
  tenancies_.clear();
  for (const Tenancy& tenancy : tenancies) {
    tenancies_.push_back(static_cast<uint32_t>(std::ranges::find(known, tenancy) - known.begin()));
    if (tenancies_.back() == known.size()) known.push_back(tenancy);
  }
}

void CostMeter::Writer::count(const MetricBatch& batch) const {
  if (meter_ == nullptr || !meter_->is_counting_.load(std::memory_order_relaxed)) return;
  const MutexLock lock(meter_->mutex_);
  if (!meter_->is_counting_) return;
  const float now_s = meter_->seconds();
  for (const uint32_t tenancy : tenancies_) {
    for (const Sample& sample : batch.samples) {
      Entry& entry = meter_->note(meter_->metrics_, *sample.series, tenancy, now_s);
      entry.has_ended = is_stale_marker(sample.value);
    }
    for (const auto& [series, time_ms, histogram] : batch.histograms) {
      Entry& entry = meter_->note(meter_->metrics_, *series, tenancy, now_s);
      entry.has_ended = is_stale_marker(histogram->sum);
      entry.bytes += 30 + histogram->bucket_count() * (histogram->is_float ? 8 : 2);
    }
  }
}

void CostMeter::Writer::count(const LogBatch& batch) const {
  if (meter_ == nullptr || !meter_->is_counting_.load(std::memory_order_relaxed)) return;
  const MutexLock lock(meter_->mutex_);
  if (!meter_->is_counting_) return;
  const float now_s = meter_->seconds();
  for (const LogEntry& entry : batch.entries) {
    size_t bytes = entry.line.size();
    for (const Label& label : entry.structured_metadata)
      bytes += label.name.size() + label.value.size();
    for (const uint32_t tenancy : tenancies_)
      meter_->note(meter_->logs_, *entry.labels, tenancy, now_s).bytes += bytes;
  }
}

Costs CostMeter::look(Signal signal) {
  const MutexLock lock(mutex_);
  looked_ = clock_.steady();
  if (!is_counting_.exchange(true)) began_ = looked_;
  const float now_s = seconds();
  const float then_s = std::min(now_s, std::max(warm_up_seconds, now_s - growth_seconds));
  Costs costs{.counted_time = as_duration(now_s), .growth_time = as_duration(now_s - then_s)};
  const std::vector<Entry>& entries = (signal == Signal::metrics ? metrics_ : logs_).all;
  costs.series.reserve(entries.size());
  for (const Entry& entry : entries) {
    const float end_s = entry.last_s + active_seconds;
    const bool is_active = end_s > now_s;
    float rate = 0;
    if (signal == Signal::logs) {
      // Lines come in bursts, so their rate is the average of the whole time.
      rate = static_cast<float>(entry.bytes) / std::max(now_s, 1.0F);
    } else if (!entry.has_ended && now_s - entry.last_s <= flowing_seconds) {
      rate = bytes_per_second(entry);
    } else if (is_active) {
      const size_t bytes = sample_bytes(store_.at(entry.series), store_.pool()) * entry.items;
      rate = static_cast<float>(bytes + entry.bytes) *
             share_per_second(entry.first_s, entry.last_s, now_s);
    }
    costs.series.push_back({.series = store_.share(store_.at(entry.series)),
                            .tenant = tenant_of(entry),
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
  // Forgetting rebuilds the entries, so it happens at most once per minute.
  const float whole_minutes_s = std::floor(seconds() / 60) * 60;
  const float last_before_s =
      is_counting_ ? whole_minutes_s - growth_seconds - active_seconds : end_of_time;
  forget(metrics_, last_before_s);
  forget(logs_, last_before_s);
}

float CostMeter::seconds() const {
  return std::chrono::duration<float>(clock_.steady() - began_).count();
}

CostMeter::Entry& CostMeter::note(Entries& entries, const Series& series, uint32_t tenancy,
                                  float now_s) {
  const SeriesNumber series_number = store_.number_of(series);
  const uint64_t hash = entry_hash(series_number, tenancy);
  uint32_t number = entries.numbers.find(hash, [&](uint32_t candidate) {
    const Entry& entry = entries.all[candidate - 1];
    return entry.series == series_number && entry.tenancy == tenancy;
  });
  if (number == IdTable::none) {
    store_.share(series).detach();
    entries.all.push_back({.series = series_number, .tenancy = tenancy, .first_s = now_s});
    number = static_cast<uint32_t>(entries.all.size());
    entries.numbers.insert(hash, number);
  }
  Entry& entry = entries.all[number - 1];
  entry.last_s = now_s;
  ++entry.items;
  return entry;
}

void CostMeter::forget(Entries& entries, float last_before_s) {
  const auto is_old = [last_before_s](const Entry& entry) { return entry.last_s < last_before_s; };
  if (std::ranges::none_of(entries.all, is_old)) return;
  Entries kept;
  for (const Entry& entry : entries.all) {
    if (is_old(entry)) {
      store_.release(store_.at(entry.series));
      continue;
    }
    kept.all.push_back(entry);
    kept.numbers.insert(entry_hash(entry.series, entry.tenancy),
                        static_cast<uint32_t>(kept.all.size()));
  }
  entries = std::move(kept);
}

std::string_view CostMeter::tenant_of(const Entry& entry) const {
  const Tenancy& tenancy = tenancies_[entry.tenancy];
  const std::string_view own = store_.label(store_.at(entry.series), tenancy.label);
  return own.empty() ? std::string_view(tenancy.fallback) : own;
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
