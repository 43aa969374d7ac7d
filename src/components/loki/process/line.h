// A line on its way through the stages of a pipeline.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "components/loki/process/extracted.h"
#include "components/loki/shared/cache_limit.h"
#include "components/loki/shared/hashed_list.h"
#include "signals/log_batch.h"

namespace alloy::loki::process {

// The labels of a line: those of its stream until a stage changes them.
class LineLabels {
 public:
  // Starts from `base`'s labels, given as `labels`, which must stay valid as long as the line.
  void reset(const Series* base, std::span<const Label> labels) {
    base_ = base;
    original_ = labels;
    is_changed_ = false;
  }
  // Sets labels that belong to no stream, by copying them.
  void assign(std::span<const Label> labels) {
    base_ = nullptr;
    changed_.assign(labels.begin(), labels.end());
    is_changed_ = true;
  }

  // Returns the labels, sorted by name.
  std::span<const Label> get() const {
    return is_changed_ ? std::span<const Label>(changed_) : original_;
  }
  // Returns the line's original stream, or null if a stage has changed the labels.
  const Series* base() const { return is_changed_ ? nullptr : base_; }
  const Label* find(std::string_view name) const;
  // Returns the label's value, or an empty text if there is no such label.
  std::string_view value(std::string_view name) const {
    const Label* label = find(name);
    return label == nullptr ? std::string_view() : label->value;
  }
  // `name` and `value` must live as long as the line.
  void set(std::string_view name, std::string_view value);
  void erase(std::string_view name);
  template <class Predicate>
  void erase_if(Predicate predicate) {
    make_own();
    std::erase_if(changed_, predicate);
  }
  uint64_t hash() const;

 private:
  void make_own() {
    if (is_changed_) return;
    changed_.assign(original_.begin(), original_.end());
    is_changed_ = true;
  }

  const Series* base_ = nullptr;
  std::span<const Label> original_;
  std::vector<Label> changed_;
  bool is_changed_ = false;
};

struct Line {
  LineLabels labels;
  int64_t timestamp_ns = 0;
  std::string_view text;
  std::span<const Label> metadata;
  std::span<const Label> parsed;
  Extracted extracted;

  // Copies all fields of another line, but shares its texts.
  void copy_from(const Line& other, const NameTable& names);
  // All labels become extracted values as well.
  void extract_labels();
};

// Caches the series of label sets, since interning takes a lock and other work.
class SeriesCache {
 public:
  explicit SeriesCache(SeriesStore& store) : store_(store) {}
  ~SeriesCache() { clear(); }
  SeriesCache(const SeriesCache&) = delete;
  SeriesCache& operator=(const SeriesCache&) = delete;

  // The labels must be sorted by name. The result is valid until the next trim().
  const Series* find(std::span<const Label> labels, uint64_t hash);
  // The labels of a series as text; valid until the next trim().
  std::span<const Label> labels_of(const Series& series);
  // Clears the cache if it has grown too large. Call it between batches.
  void trim();
  // Returns the size of all cached labels, in bytes.
  size_t bytes() const { return bytes_; }
  SeriesStore& store() { return store_; }

 private:
  static constexpr size_t remembered_max = 20'000;
  struct Entry {
    SeriesRef series;
    // The entry's range in `labels_`. It is filled on the first cache hit, if there is room.
    uint32_t first_label = 0;
    uint32_t label_count = 0;
  };
  bool has_labels(Entry& entry, std::span<const Label> labels);
  SeriesRef intern(std::span<const Label> labels);
  void clear();

  SeriesStore& store_;
  HashedList<Entry> entries_;
  CacheLimit limit_{remembered_max};
  // References to the label that was last interned at each position of a label set.
  std::vector<LabelId> pairs_;
  // The series store owns the texts of these labels.
  std::vector<Label> labels_;
  std::vector<Label> looked_up_;
  size_t bytes_ = 0;
  // The labels of incoming streams. The last stream is kept apart, as it is looked up most often.
  std::unordered_map<const Series*, std::vector<Label>> streams_;
  const Series* last_ = nullptr;
  std::span<const Label> last_labels_;
};

uint64_t hash_of(std::span<const Label> labels);

}  // namespace alloy::loki::process
