// Remembers what relabelling made of each series, by slot: a steady stream of samples is relabelled
// by one array access a sample, however many series there are.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/memory/slot_table.h"
#include "signals/metrics/metric_batch.h"
#include "signals/relabel.h"
#include "signals/series.h"

namespace alloy {

// Series whose labels take more bytes aren't cached, or a few requests could hold gigabytes.
inline constexpr size_t cached_label_bytes_max = 16 << 10;

// Not thread-safe; the owner has a lock around it.
class RelabelCache {
 public:
  struct Counts {
    uint64_t hits = 0;
    uint64_t misses = 0;
    uint64_t deletes = 0;  // Entries given up because their series ended or their slot was reused.
  };

  // Counts the effects of a rule on the series that it has seen since reset(). A series that was
  // forgotten and returns counts again.
  struct RuleCounts {
    uint64_t series_in = 0;
    uint64_t changed = 0;
    uint64_t dropped = 0;
  };

  explicit RelabelCache(SeriesStore& store);
  ~RelabelCache();
  RelabelCache(const RelabelCache&) = delete;
  RelabelCache& operator=(const RelabelCache&) = delete;

  // Clears the cache and switches to new rules. The sorted external labels in `extra` are added to
  // each series that lacks them before the rules run. `unlabelled` decides whether series that end
  // up without labels are dropped.
  enum class Unlabelled : unsigned char { dropped, kept };
  void reset(RelabelRulesPointer rules, LabelSet extra = {},
             Unlabelled unlabelled = Unlabelled::dropped);

  // Like reset(), for any other change of labels. Series that end up without labels are dropped.
  void reset_to(std::function<void(LabelBuilder&)> transform);

  // Returns the series after relabelling, or null if the rules drop it. Valid until the next
  // release_forgotten().
  const Series* find(const Series& series);
  // Gives up the entry of a series that ended; its result stays valid until release_forgotten().
  void forget(const Series& series);
  // Gives up the entries that no find() has asked for since the call before the last.
  void mark_unused();
  // Deletes forgotten results, which must no longer be in use.
  void release_forgotten();
  // Combines mark_unused() and release_forgotten(), for users with only one thread.
  void sweep(bool and_unused) {
    if (and_unused) mark_unused();
    release_forgotten();
  }

  size_t size() const { return size_; }
  const Counts& counts() const { return counts_; }
  // Counts for each rule from the next reset() on.
  void count_rules() { counts_rules_ = true; }
  const std::vector<RuleCounts>& rule_counts() const { return rule_counts_; }

 private:
  struct Entry {
    uint64_t uid = 0;  // The uid of the series before relabelling; 0 means that the entry is empty.
    SeriesNumber result = no_series;
    uint32_t last_used = 0;  // The value of `period_` at the last use.
  };
  bool apply_rules();
  const Series* compute(Entry& entry, const Series& series);
  void drop(Entry& entry);

  SeriesStore& store_;
  RelabelRulesPointer rules_;
  std::function<void(LabelBuilder&)> transform_;
  LabelSet extra_;
  Unlabelled unlabelled_ = Unlabelled::dropped;
  SlotTable<Entry> entries_;
  std::vector<SeriesNumber> forgotten_;
  std::vector<uint32_t> long_slots_;  // Series with long labels, cached only for current batches.
  uint32_t period_ = 0;               // Counts the calls of mark_unused().
  size_t size_ = 0;
  Counts counts_;
  bool counts_rules_ = false;
  std::vector<RuleCounts> rule_counts_;
  std::vector<RelabelRules::Step> steps_;
  LabelBuilder builder_;
  std::vector<Label> labels_;
};

}  // namespace alloy
