#include "components/prometheus/aggregate/passed_series.h"

#include <algorithm>
#include <cstring>

#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::aggregate {
namespace {

uint16_t minute_of(int64_t time_ms) {
  return std::max<uint16_t>(static_cast<uint16_t>(time_ms / 60'000), 1);
}

// Queries look back five minutes, and a crash may have lost the updates of one more minute.
bool is_recent(uint16_t minute, int64_t now_ms) {
  return minute != 0 && static_cast<uint16_t>(minute_of(now_ms) - minute) <= 6;
}

}  // namespace

void PassedSeries::note(std::span<const Sample> samples, int64_t now_ms) {
  const uint16_t minute = minute_of(now_ms);
  for (const Sample& sample : samples)
    entry_of(*sample.series).minute = is_stale_marker(sample.value) ? 0 : minute;
}

bool PassedSeries::has_passed(const Series& series, int64_t now_ms) {
  return (!stored_.empty() || series.slot() < entries_.size()) &&
         is_recent(entry_of(series).minute, now_ms);
}

PassedSeries::Entry& PassedSeries::entry_of(const Series& series) {
  if (series.slot() >= entries_.size()) entries_.resize(store_.slots());
  Entry& entry = entries_[series.slot()];
  const auto generation = static_cast<uint8_t>(series.generation());
  if (entry.hash != 0 && entry.generation == generation) return entry;
  store_.labels_of(series, labels_);
  entry = {.hash = stable_hash(labels_) & ((1ULL << 40) - 1), .generation = generation};
  for (Entry& stored : std::ranges::equal_range(stored_, uint64_t{entry.hash}, {},
                                                [](Entry one) { return uint64_t{one.hash}; })) {
    entry.minute = stored.minute;
    stored.minute = 0;
  }
  return entry;
}

std::string PassedSeries::save(int64_t now_ms) {
  // Room for the file's header is reserved too, since a growing string needs its memory twice.
  std::string saved;
  saved.reserve((stored_.size() + entries_.size()) * sizeof(Entry) + 64);
  for (std::vector<Entry>* entries : {&stored_, &entries_}) {
    for (Entry& entry : *entries) {
      if (!is_recent(entry.minute, now_ms)) entry.minute = 0;
      if (entry.minute != 0) saved.append(reinterpret_cast<const char*>(&entry), sizeof entry);
    }
  }
  if (std::ranges::all_of(stored_, [](Entry one) { return one.minute == 0; }))
    stored_ = std::vector<Entry>();
  return saved;
}

void PassedSeries::restore(std::string_view saved) {
  stored_.resize(saved.size() / sizeof(Entry));
  if (!stored_.empty()) std::memcpy(stored_.data(), saved.data(), stored_.size() * sizeof(Entry));
  std::ranges::sort(stored_, {}, [](Entry one) { return uint64_t{one.hash}; });
}

}  // namespace alloy::prometheus::aggregate
