// Handles a log line's labels, and turns them into a series.
#include "components/loki/process/line.h"

#include <algorithm>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/memory/memory_claim.h"
#include "components/loki/process/batch_budget.h"

namespace alloy::loki::process {
namespace {

constexpr size_t remembered_bytes_max = 32 << 20;
constexpr size_t copied_labels_max = 30'000;

}  // namespace

uint64_t hash_of(std::span<const Label> labels) {
  uint64_t hash = labels.size();
  for (const Label& label : labels) {
    hash = XXH3_64bits_withSeed(label.name.data(), label.name.size(), hash);
    hash = XXH3_64bits_withSeed(label.value.data(), label.value.size(), hash);
  }
  return hash;
}

const Label* LineLabels::find(std::string_view name) const {
  for (const Label& label : get()) {
    if (label.name == name) return &label;
  }
  return nullptr;
}

void LineLabels::set(std::string_view name, std::string_view value) {
  make_own();
  const auto place = std::ranges::lower_bound(changed_, name, {}, &Label::name);
  if (place != changed_.end() && place->name == name)
    place->value = value;
  else
    changed_.insert(place, {.name = name, .value = value});
}

void LineLabels::erase(std::string_view name) {
  if (find(name) == nullptr) return;
  erase_if([&](const Label& label) { return label.name == name; });
}

uint64_t LineLabels::hash() const { return hash_of(get()); }

void Line::copy_from(const Line& other, const NameTable& names) {
  labels = other.labels;
  timestamp_ns = other.timestamp_ns;
  text = other.text;
  metadata = other.metadata;
  parsed = other.parsed;
  extracted.clear(names);
  other.extracted.for_each(
      [&](std::string_view name, const ExtractedValue& value) { extracted.set(name, value); });
}

void Line::extract_labels() {
  for (const Label& label : labels.get()) {
    extracted.set(label.name, ExtractedValue::text(label.value));
  }
}

const Series* SeriesCache::find(std::span<const Label> labels, uint64_t hash) {
  const Entry* known = entries_.find(hash, [&](Entry& each) { return has_labels(each, labels); });
  if (known != nullptr) {
    limit_.note_hit();
    return known->series.get();
  }
  bytes_ += bytes_of(labels);
  return entries_.add(hash, {.series = intern(labels)}).series.get();
}

bool SeriesCache::has_labels(Entry& entry, std::span<const Label> labels) {
  if (entry.label_count > 0)
    return std::ranges::equal(std::span(labels_).subspan(entry.first_label, entry.label_count),
                              labels);
  store_.labels_of(*entry.series, looked_up_);
  // One batch may have very many streams, so trim() alone wouldn't bound the copies.
  if (labels_.size() < copied_labels_max) {
    entry.first_label = static_cast<uint32_t>(labels_.size());
    labels_.insert(labels_.end(), looked_up_.begin(), looked_up_.end());
    entry.label_count = static_cast<uint32_t>(looked_up_.size());
  }
  return std::ranges::equal(looked_up_, labels);
}

// A label set mostly differs from the last in one value, so only changed labels are interned.
SeriesRef SeriesCache::intern(std::span<const Label> labels) {
  const MemoryClaim::Shield shield;  // No exception may interrupt the label pool.
  LabelPool& pool = store_.pool();
  pairs_.reserve(labels.size());
  for (size_t i = 0; i < labels.size(); ++i) {
    const auto& [name, value] = labels[i];
    if (i == pairs_.size())
      pairs_.push_back(pool.intern(name, value));
    else if (pool.label(pairs_[i]) != labels[i])
      pool.release(std::exchange(pairs_[i], pool.intern(name, value)));
  }
  return store_.intern_ids(std::span(pairs_).first(labels.size()));
}

std::span<const Label> SeriesCache::labels_of(const Series& series) {
  if (&series == last_) return last_labels_;
  const auto [place, is_new] = streams_.try_emplace(&series);
  if (is_new) {
    store_.acquire(series);
    store_.labels_of(series, place->second);
    bytes_ += bytes_of(place->second);
  }
  last_ = &series;
  last_labels_ = place->second;
  return last_labels_;
}

void SeriesCache::trim() {
  if (limit_.is_reached(entries_.size()) || streams_.size() > remembered_max ||
      bytes_ > remembered_bytes_max)
    clear();
}

void SeriesCache::clear() {
  limit_.note_emptied(entries_.size());
  entries_.clear();
  for (const LabelId pair : pairs_) store_.pool().release(pair);
  pairs_.clear();
  labels_.clear();
  bytes_ = 0;
  for (const auto& [series, labels] : streams_) store_.release(*series);
  streams_.clear();
  last_ = nullptr;
  last_labels_ = {};
}

}  // namespace alloy::loki::process
