// Remembers what relabelling made of each series, by slot: a steady stream of samples is relabelled
// by one array access a sample, however many series there are.
//
// Rules can make much of little, so the cache also holds its results to the memory limit.
// docs/limits.md has the figures.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/error.h"
#include "base/log.h"
#include "base/memory/memory_claim.h"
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
    uint64_t deletes = 0;   // Entries given up because their series ended or their slot was reused.
    uint64_t refusals = 0;  // Calls of find() that returned null although no rule drops the series.
  };

  // What becomes of a new result for which memory has no room.
  enum class WhenShort : unsigned char {
    refuse,
    // It is used, but not remembered. The owner must work in steps of a limited size, and call
    // end_batch() after each.
    forget,
  };
  struct Options {
    Logger logger = {};
    WhenShort when_short = WhenShort::refuse;
    const MemoryClaim::Process* process = &MemoryClaim::this_process();
  };

  // Counts the effects of a rule on the series that it has seen since reset(). A series that was
  // forgotten and returns counts again.
  struct RuleCounts {
    uint64_t series_in = 0;
    uint64_t changed = 0;
    uint64_t dropped = 0;
  };

  RelabelCache(SeriesStore& store, Options options);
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

  // Returns the series after relabelling, or null if the rules drop it or the cache refuses it. A
  // refusal isn't remembered. The result is valid until the next end_batch() and
  // release_forgotten().
  const Series* find(const Series& series);
  // Tells whether the last result for the series counts against the memory limit, so that nobody
  // else should keep it.
  bool is_large(const Series& series) const;

  struct BatchEnd {
    // The results that aren't remembered. They stay valid while this list lives.
    std::vector<SeriesRef> passing;
    Result<> room;  // It fails if a series was refused.
  };
  // While this is set, nothing is refused.
  void spare(bool is_spared) { batch_.is_spared = is_spared; }
  // Ends a run of find() calls, and logs its refusals.
  [[nodiscard]] BatchEnd end_batch();
  // Tells whether the results that end_batch() would give up take more than a megabyte.
  bool has_much_passing() const { return batch_.passing_bytes > 1 << 20; }
  // Gives up the results that count against the memory limit, to make room for others.
  void forget_large();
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
    uint16_t last_used = 0;  // The value of `period_` at the last use.
    // The memory of a large result, in units of `usual_bytes`. It is 0 without a memory limit.
    uint16_t large_units = 0;
  };
  // The state since the last end_batch().
  struct Batch {
    uint64_t taken_bytes = 0;
    uint64_t passing_bytes = 0;
    uint64_t bytes_until_look = 0;
    uint64_t used_bytes = 0;  // The program's memory at the last look.
    uint64_t refusals = 0;
    bool is_spared = false;
  };
  // A result is large if it takes more than this beside the labels that other series have too.
  static constexpr uint64_t usual_bytes = 512;

  bool apply_rules();
  const Series* compute(Entry& entry, const Series& series);
  bool has_room(uint64_t bytes);
  const Series* refuse(Entry& entry);
  void drop(Entry& entry);

  SeriesStore& store_;
  const Options options_;
  RelabelRulesPointer rules_;
  std::function<void(LabelBuilder&)> transform_;
  LabelSet extra_;
  Unlabelled unlabelled_ = Unlabelled::dropped;
  SlotTable<Entry> entries_;
  std::vector<SeriesNumber> forgotten_;
  std::vector<uint32_t> passing_slots_;  // Series that are only cached until end_batch().
  Batch batch_;
  uint64_t large_units_ = 0;            // The sum of all entries and forgotten results.
  uint64_t forgotten_large_units_ = 0;  // The part of the forgotten results.
  uint16_t period_ = 0;                 // Counts the calls of mark_unused(), and may wrap around.
  size_t size_ = 0;
  Counts counts_;
  bool counts_rules_ = false;
  std::vector<RuleCounts> rule_counts_;
  std::vector<RelabelRules::Step> steps_;
  LabelBuilder builder_;
  std::vector<Label> labels_;
};

}  // namespace alloy
