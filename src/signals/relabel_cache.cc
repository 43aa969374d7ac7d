// Caches the results of relabelling, indexed by each series' slot.
#include "signals/relabel_cache.h"

#include <algorithm>
#include <utility>

#include "base/memory/arena_meter.h"
#include "signals/many_labels.h"

namespace alloy {

RelabelCache::RelabelCache(SeriesStore& store, Options options)
    : store_(store), options_(std::move(options)) {}

RelabelCache::~RelabelCache() {
  reset(nullptr);
  release_forgotten();
}

void RelabelCache::reset(RelabelRulesPointer rules, LabelSet extra, Unlabelled unlabelled) {
  entries_.sweep([this](Entry& entry) {
    if (entry.uid != 0) drop(entry);
    return false;
  });
  passing_slots_.clear();
  rules_ = std::move(rules);
  transform_ = nullptr;
  extra_ = std::move(extra);
  unlabelled_ = unlabelled;
  rule_counts_.assign(rules_ && counts_rules_ ? rules_->rules().size() : 0, {});
}

void RelabelCache::reset_to(std::function<void(LabelBuilder&)> transform) {
  reset(nullptr);
  transform_ = std::move(transform);
}

void RelabelCache::drop(Entry& entry) {
  if (entry.result != no_series) forgotten_.push_back(entry.result);
  forgotten_large_units_ += entry.large_units;
  entry = {};
  --size_;
}

const Series* RelabelCache::find(const Series& series) {
  Entry& entry = entries_[series.slot()];
  if (entry.uid == series.uid()) [[likely]] {
    ++counts_.hits;
    if (entry.last_used != period_) entry.last_used = period_;
    return entry.result == no_series ? nullptr : &store_.at(entry.result);
  }
  if (entry.uid != 0) {
    drop(entry);
    ++counts_.deletes;
  }
  ++counts_.misses;
  return compute(entry, series);
}

bool RelabelCache::is_large(const Series& series) const {
  const Entry* entry = entries_.find(series.slot());
  return entry != nullptr && entry->uid == series.uid() && entry->large_units > 0;
}

const Series* RelabelCache::refuse(Entry& entry) {
  drop(entry);
  ++counts_.refusals;
  ++batch_.refusals;
  return nullptr;
}

// Large results end below the memory level `tight`, which would cost other components data and
// sweep this cache. A cache that isn't the cause of a shortage goes on, as sources shed load
// themselves.
bool RelabelCache::has_room(uint64_t bytes) {
  constexpr uint64_t bytes_per_look = 256 << 10;
  const uint64_t limit = options_.process->limit_bytes;
  const uint64_t large_bytes = bytes > usual_bytes ? large_units_ * usual_bytes + bytes : 0;
  if (limit == 0 || (large_bytes <= limit / 256 && batch_.taken_bytes <= limit / 4)) return true;
  if (bytes >= batch_.bytes_until_look) {
    batch_.used_bytes = options_.process->resident_bytes();
    batch_.bytes_until_look = bytes_per_look;
  } else {
    batch_.bytes_until_look -= bytes;
  }
  return batch_.used_bytes < limit / 100 * (large_bytes > limit / 16 ? 75 : 98);
}

bool RelabelCache::apply_rules() {
  if (!counts_rules_) return rules_->apply(builder_);
  const bool kept = rules_->apply(builder_, steps_);
  for (const RelabelRules::Step& step : steps_) {
    RuleCounts& counts = rule_counts_[step.rule];
    ++counts.series_in;
    counts.changed += step.changed ? 1 : 0;
    counts.dropped += step.dropped ? 1 : 0;
  }
  return kept;
}

const Series* RelabelCache::compute(Entry& entry, const Series& series) {
  store_.labels_of(series, labels_);
  builder_.reset(labels_);
  builder_.erase_if([](const Label& label) { return label.value.empty(); });
  for (size_t i = 0; i < extra_.size(); ++i) {
    if (!builder_.has(extra_[i].name)) builder_.set(extra_[i].name, extra_[i].value);
  }
  entry = {.uid = series.uid(), .result = no_series, .last_used = period_};
  ++size_;
  if (rules_ && !apply_rules()) return nullptr;
  if (transform_) transform_(builder_);
  if (builder_.labels().empty() && unlabelled_ == Unlabelled::dropped) return nullptr;
  const size_t result_bytes = label_bytes(builder_.labels());
  // Interning each of the remaining series only to refuse it would take long.
  const bool may_refuse = options_.when_short == WhenShort::refuse && !batch_.is_spared;
  if (may_refuse && batch_.refusals > 0 && result_bytes > label_bytes(labels_) + usual_bytes)
    return refuse(entry);
  const ArenaMeter meter;
  SeriesRef result = store_.intern(builder_.labels());
  const uint64_t bytes = meter.bytes();
  const bool fits = has_room(bytes);
  if (!fits && may_refuse) return refuse(entry);
  const bool is_passing = !fits || result_bytes > cached_label_bytes_max;
  if (is_passing) passing_slots_.push_back(series.slot());
  batch_.passing_bytes += is_passing ? bytes : 0;
  batch_.taken_bytes += bytes;
  if (options_.process->limit_bytes > 0 && (is_passing || bytes > usual_bytes)) {
    entry.large_units =
        static_cast<uint16_t>(std::clamp<uint64_t>(bytes / usual_bytes, 1, UINT16_MAX));
    large_units_ += entry.large_units;
  }
  entry.result = store_.number_of(*result);
  return result.detach();
}

RelabelCache::BatchEnd RelabelCache::end_batch() {
  const Batch batch = std::exchange(batch_, {});
  BatchEnd end;
  if (batch.refusals > 0) {
    const std::string problem = "the relabelled series don't fit below the memory limit";
    // Another attempt is in vain if the batch is huge, and earlier ones have left nothing to free.
    const uint64_t limit = options_.process->limit_bytes;
    const bool is_hopeless = batch.taken_bytes > limit / 2 &&
                             large_units_ * usual_bytes < batch.taken_bytes + limit / 64;
    end.room =
        is_hopeless ? std::unexpected(Error::too_large(problem)) : fail(problem, ErrorKind::full);
    options_.logger.warn("relabelling refuses new series",
                         {{"err", problem}, {"count", batch.refusals}});
  }
  // These results don't wait for release_forgotten(), which overlapping batches can put off.
  for (const uint32_t slot : passing_slots_) {
    Entry* entry = entries_.find(slot);
    if (entry == nullptr || entry->result == no_series) continue;
    const Series& result = store_.at(std::exchange(entry->result, no_series));
    end.passing.push_back(store_.share(result));
    store_.release(result);
    large_units_ -= std::exchange(entry->large_units, 0);
    drop(*entry);
  }
  passing_slots_.clear();
  return end;
}

void RelabelCache::forget_large() {
  entries_.sweep([this](Entry& entry) {
    if (entry.large_units > 0) drop(entry);
    return entry.uid != 0;
  });
}

void RelabelCache::forget(const Series& series) {
  Entry* entry = entries_.find(series.slot());
  if (entry == nullptr || entry->uid != series.uid()) return;
  drop(*entry);
  ++counts_.deletes;
}

void RelabelCache::mark_unused() {
  ++period_;
  entries_.sweep([this](Entry& entry) {
    if (entry.uid == 0 || static_cast<uint16_t>(period_ - entry.last_used) < 2)
      return entry.uid != 0;
    drop(entry);
    ++counts_.deletes;
    return false;
  });
}

void RelabelCache::release_forgotten() {
  large_units_ -= std::exchange(forgotten_large_units_, 0);
  for (const SeriesNumber number : forgotten_) store_.release(store_.at(number));
  forgotten_.clear();
}

}  // namespace alloy
