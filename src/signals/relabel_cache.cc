// Caches the results of relabelling, indexed by each series' slot.
#include "signals/relabel_cache.h"

#include <algorithm>

#include "signals/many_labels.h"

namespace alloy {

RelabelCache::RelabelCache(SeriesStore& store) : store_(store) {}

RelabelCache::~RelabelCache() {
  reset(nullptr);
  release_forgotten();
}

void RelabelCache::reset(RelabelRulesPointer rules, LabelSet extra, Unlabelled unlabelled) {
  entries_.sweep([this](Entry& entry) {
    if (entry.uid != 0) drop(entry);
    return false;
  });
  long_slots_.clear();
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
  if (label_bytes(builder_.labels()) > cached_label_bytes_max) long_slots_.push_back(series.slot());
  const Series* result = store_.intern(builder_.labels()).detach();
  entry.result = store_.number_of(*result);
  return result;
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
    if (entry.uid == 0 || entry.last_used + 2 > period_) return entry.uid != 0;
    drop(entry);
    ++counts_.deletes;
    return false;
  });
}

void RelabelCache::release_forgotten() {
  for (const uint32_t slot : long_slots_) {
    if (Entry* entry = entries_.find(slot); entry != nullptr && entry->uid != 0) drop(*entry);
  }
  long_slots_.clear();
  for (const SeriesNumber number : forgotten_) store_.release(store_.at(number));
  forgotten_.clear();
}

}  // namespace alloy
