#include "components/prometheus/remote_write/encoding/series_runs.h"

#include <algorithm>
#include <array>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/error.h"

namespace alloy::prometheus::remote_write {
namespace {

// Returns a hash of the samples' series that also depends on their order.
uint64_t fingerprint_of(std::span<const Sample> samples) {
  std::array<uint64_t, 256> uids;
  uint64_t hash = 0;
  while (!samples.empty()) {
    const size_t count = std::min(samples.size(), uids.size());
    for (size_t i = 0; i < count; ++i) uids[i] = samples[i].series->uid();
    hash = XXH3_64bits_withSeed(uids.data(), count * sizeof(uint64_t), hash);
    samples = samples.subspan(count);
  }
  return hash;
}

bool agrees(const SeriesRun& run, std::span<const Sample> samples) {
  return run.size() <= samples.size() &&
         run.fingerprint == fingerprint_of(samples.first(run.size()));
}

// Returns the index of the first sample of `run`'s first series, or the size if there is none.
size_t distance_to(const SeriesRun& run, std::span<const Sample> samples) {
  const auto found = std::ranges::find(samples, run.first_uid,
                                       [](const Sample& sample) { return sample.series->uid(); });
  return static_cast<size_t>(found - samples.begin());
}

}  // namespace

SentSeries::~SentSeries() {
  for (const SeriesNumber number : numbers_) {
    if (number != no_series) store_->release(store_->at(number));
  }
}

void SentSeries::add(const Series* series) {
  if (series != nullptr) store_->acquire(*series);
  numbers_.push_back(series == nullptr ? no_series : store_->number_of(*series));
}

void SeriesRun::unpack() {
  std::string().swap(elements);
  text_bytes = 0;
  steps = std::vector<Step>();
  references = std::vector<Reference>();
}

bool SeriesRun::describe(std::span<const FamilyMetadata* const> metadata) {
  std::vector<Family> now;
  for (const FamilyMetadata* one : metadata) {
    if (now.empty() || now.back().metadata != one) now.push_back({one, 0});
    ++now.back().series;
  }
  if (now == families) return true;
  families = std::move(now);
  unpack();
  return false;
}

void SourceRuns::begin() {
  // Removes runs that the source no longer sends.
  runs_.resize(std::min(next_, runs_.size()));
  next_ = 0;
}

SeriesRun& SourceRuns::next(std::span<const Sample> samples) {
  ASSERT(!samples.empty());
  if (next_ < runs_.size() && agrees(runs_[next_], samples)) {
    SeriesRun& run = runs_[next_++];
    run.is_new = false;
    return run;
  }
  return learn(samples);
}

// Ends the new group of series where a known group begins, so that a series that comes or goes
// changes one group and not all that follow.
SeriesRun& SourceRuns::learn(std::span<const Sample> samples) {
  const std::span<const Sample> near = samples.first(std::min(samples.size(), 2 * size_));
  size_t size = near.size();
  if (next_ + 1 < runs_.size()) size = distance_to(runs_[next_ + 1], near);
  if (size == 0) {  // The batch no longer has any series of the cached SeriesRun.
    runs_.erase(runs_.begin() + static_cast<std::ptrdiff_t>(next_));
    return next(samples);
  }
  const size_t before = next_ < runs_.size() ? distance_to(runs_[next_], near) : near.size();
  const bool is_inserted = next_ == runs_.size() || (before != 0 && before < near.size());
  if (is_inserted) {
    runs_.emplace(runs_.begin() + static_cast<std::ptrdiff_t>(next_));
    size = before;
  }
  if (size == near.size()) size = std::min(size, size_);
  SeriesRun& run = runs_[next_++];
  run = {};
  run.count = size;
  run.first_uid = samples.front().series->uid();
  run.fingerprint = fingerprint_of(samples.first(size));
  return run;
}

std::shared_ptr<GuardedRuns> SeriesRuns::find(const void* source) {
  const MutexLock lock(mutex_);
  Source& found = sources_[source];
  if (!found.runs) found.runs = std::make_shared<GuardedRuns>(size_);
  found.is_in_use = true;
  return found.runs;
}

void SeriesRuns::sweep() {
  const MutexLock lock(mutex_);
  std::erase_if(sources_, [](const auto& entry) { return !entry.second.is_in_use; });
  for (auto& [name, source] : sources_) source.is_in_use = false;
}

}  // namespace alloy::prometheus::remote_write
