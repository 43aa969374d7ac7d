// Labels of lines, and the series that they become.
#include "components/loki/process/line.h"

#include <algorithm>
#include <xxhash.h>

#include "components/loki/process/batch_budget.h"

namespace alloy::loki::process {
namespace {

constexpr size_t remembered_max = 20'000;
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
  if (places_.empty() || used_ * 2 >= places_.size()) grow();
  size_t place = hash & (places_.size() - 1);
  while (places_[place].series != nullptr) {
    Entry& entry = places_[place];
    if (entry.hash == hash && has_labels(entry, labels)) return entry.series;
    place = (place + 1) & (places_.size() - 1);
  }
  Entry& entry = places_[place];
  entry.series = store_.intern(labels).detach();
  entry.hash = hash;
  // One batch may have a stream for each line, so trim() alone wouldn't bound the copies.
  if (labels_.size() < copied_labels_max) {
    store_.labels_of(*entry.series, looked_up_);
    entry.first_label = static_cast<uint32_t>(labels_.size());
    entry.label_count = static_cast<uint32_t>(looked_up_.size());
    labels_.insert(labels_.end(), looked_up_.begin(), looked_up_.end());
  }
  ++used_;
  bytes_ += bytes_of(labels);
  return entry.series;
}

bool SeriesCache::has_labels(const Entry& entry, std::span<const Label> labels) {
  if (entry.label_count > 0)
    return std::ranges::equal(std::span(labels_).subspan(entry.first_label, entry.label_count),
                              labels);
  store_.labels_of(*entry.series, looked_up_);
  return std::ranges::equal(looked_up_, labels);
}

void SeriesCache::grow() {
  std::vector<Entry> old = std::exchange(places_, {});
  places_.resize(std::max<size_t>(old.size() * 2, 64));
  for (const Entry& entry : old) {
    if (entry.series == nullptr) continue;
    size_t place = entry.hash & (places_.size() - 1);
    while (places_[place].series != nullptr) place = (place + 1) & (places_.size() - 1);
    places_[place] = entry;
  }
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
  if (used_ > remembered_max || streams_.size() > remembered_max || bytes_ > remembered_bytes_max)
    clear();
}

void SeriesCache::clear() {
  for (Entry& entry : places_) {
    if (entry.series != nullptr) store_.release(*entry.series);
  }
  places_.clear();
  labels_.clear();
  used_ = 0;
  bytes_ = 0;
  for (const auto& [series, labels] : streams_) store_.release(*series);
  streams_.clear();
  last_ = nullptr;
  last_labels_ = {};
}

}  // namespace alloy::loki::process
