#include "components/prometheus/budget/admission.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace alloy::prometheus::budget {
namespace {

// The shards of a sender are at most this far apart. Prometheus flushes each of them every 5 s.
constexpr Duration shard_lag_max = 15s;
// Budget room for missing histogram parts stays reserved for longer than a usual scrape interval.
constexpr Duration keeping_time = 90s;

}  // namespace

void Admissions::Histogram::note_time(int64_t time_ms, SteadyTime now) {
  if (newest_ms == first_ms && time_ms > first_ms) changed = now;
  newest_ms = std::max(newest_ms, time_ms);
}

// The first scrape may have been seen only in part, so it takes the second one to know all parts.
bool Admissions::Histogram::is_known(SteadyTime now) const {
  return newest_ms > first_ms && now - changed >= shard_lag_max;
}

bool Admissions::apply(const Part& part, int64_t time_ms, Places places, SteadyTime now) {
  auto found = histograms_.find(part.histogram);
  if (found == histograms_.end()) {
    if (places.unused <= 0 || std::ssize(histograms_) >= places.all) {
      unnoted_ms_ = std::max(unnoted_ms_, time_ms);
      return false;
    }
    const Histogram first{.first_ms = time_ms, .newest_ms = time_ms, .refused_ms = unnoted_ms_};
    found = histograms_.emplace(part.histogram, first).first;
  }
  Histogram& histogram = found->second;
  const bool is_early = time_ms <= histogram.refused_ms;
  if (is_early && histogram.is_admitted) return false;
  histogram.note_time(time_ms, now);
  histogram.seen = now;
  if (histogram.waiting.insert(part.series).second) {
    ++waiting_;
    histogram.changed = now;
  }
  if (histogram.kept > 0 || waiting_ / waiting_parts_per_place < places.all) return !is_early;
  unnoted_ms_ = std::max(unnoted_ms_, histogram.newest_ms);
  forget(found);
  return false;
}

std::optional<int64_t> Admissions::decide(const Part& part, Places places, SteadyTime now) {
  const auto found = histograms_.find(part.histogram);
  if (found == histograms_.end()) return std::nullopt;
  Histogram& histogram = found->second;
  if (!histogram.is_admitted) {
    // A histogram of guessed size may reserve only half of the free room. The rest is for others.
    const int64_t needed = places_needed(histogram, part.metric, now);
    if (histogram.refused_ms >= histogram.newest_ms ||
        kept_ + needed > places.unused / (histogram.is_known(now) ? 1 : 2)) {
      histogram.refused_ms = std::max(histogram.refused_ms, histogram.newest_ms);
      return std::nullopt;
    }
    histogram.is_admitted = true;
    keep(histogram, needed);
  }
  if (histogram.kept == 0 && kept_ >= places.unused) return std::nullopt;
  keep(histogram, std::max(histogram.kept - 1, int64_t{0}));
  waiting_ -= static_cast<int64_t>(histogram.waiting.erase(part.series));
  return histogram.refused_ms;
}

int64_t Admissions::places_needed(const Histogram& histogram, uint64_t metric,
                                  SteadyTime now) const {
  const int64_t parts = std::ssize(histogram.waiting);
  if (histogram.is_known(now)) return parts;
  const auto layout = layouts_.find(metric);
  if (layout == layouts_.end() || now - layout->second.changed < shard_lag_max)
    return parts + guessed_parts;
  return std::max(parts, std::ssize(layout->second.roles));
}

bool Admissions::follow(uint64_t histogram, int64_t time_ms, SteadyTime now) {
  const auto found = histograms_.find(histogram);
  if (found == histograms_.end() || !found->second.is_admitted) return false;
  found->second.note_time(time_ms, now);
  if (!found->second.is_known(now) || !found->second.waiting.empty()) return true;
  forget(found);
  return false;
}

void Admissions::learn(const Part& part, SteadyTime now) {
  Layout& layout = layouts_[part.metric];
  if (layout.roles.insert(part.role).second) layout.changed = now;
}

void Admissions::release_idle(SteadyTime last_seen_before, int64_t series, SteadyTime now) {
  for (auto each = histograms_.begin(); each != histograms_.end();) {
    const Histogram& histogram = each->second;
    const bool is_idle = histogram.seen < last_seen_before ||
                         (histogram.is_admitted && now - histogram.seen > keeping_time);
    each = is_idle ? forget(each) : std::next(each);
  }
  // Each known histogram part once had a series, so far more parts than series means a stale cache.
  int64_t roles = 0;
  for (const auto& [metric, layout] : layouts_) roles += std::ssize(layout.roles);
  if (roles > 2 * series) layouts_.clear();
}

std::vector<uint64_t> Admissions::expected() const {
  std::vector<uint64_t> parts;
  for (const auto& [hash, histogram] : histograms_) {
    const int64_t count = std::min(histogram.kept, std::ssize(histogram.waiting));
    std::copy_n(histogram.waiting.begin(), count, std::back_inserter(parts));
  }
  return parts;
}

void Admissions::keep(Histogram& histogram, int64_t places) {
  kept_ += places - std::exchange(histogram.kept, places);
}

Admissions::Histograms::iterator Admissions::forget(Histograms::iterator histogram) {
  keep(histogram->second, 0);
  waiting_ -= std::ssize(histogram->second.waiting);
  return histograms_.erase(histogram);
}

}  // namespace alloy::prometheus::budget
