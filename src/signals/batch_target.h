// The target of a scrape, for receivers that describe the origin of samples. It isn't part of the
// batch: components forward batches by plain calls, so it applies to all nested calls, however they
// change the samples.
#pragma once

#include <functional>
#include <span>
#include <string_view>

#include "base/clock.h"
#include "signals/labels.h"
#include "signals/metrics/declared_types.h"

namespace alloy {

// Samples that a target passes on from elsewhere can have another job and instance, or none.
struct BatchTarget {
  std::string_view scheme;
  std::string_view job;
  std::string_view instance;
  LabelSet discovered;  // The labels from discovery, including the "__meta_" ones.
};

// What the sender of a batch knows, whether or not it passes on metadata and start times. The spans
// belong to the sender, and name the series as sent_series() returns them.
struct BatchFacts {
  std::span<const CreatedTimestamp> starts = {};
  // Only scrapes set the next six fields. `reports` has the samples about the scrape, such as `up`.
  std::span<const Sample> reports = {};
  Duration scrape_interval{};
  // These series weren't in the scrape before, which succeeded at `previous_scrape_ms`.
  std::span<const Series* const> added = {};
  int64_t previous_scrape_ms = 0;
  bool is_new_target = false;  // This is the first success since the target was added.
  bool is_shared = false;      // The nodes of a cluster share the targets.
  // The samples are results of prometheus.aggregate. They needn't have a job or an instance, and a
  // series may have several of them.
  bool is_aggregated = false;
  bool has_new_rules = false;  // A reload has just changed the aggregation's rules.
  // The batch may have only part of a classic histogram's series, as from a sharded sender.
  bool may_be_partial = false;
  // Returns the time of a pushed series' last sample in an earlier batch, or else INT64_MIN.
  using PreviousTime = std::function<int64_t(const Series&)>;
  const PreviousTime* previous_push_ms = nullptr;
};

// While this exists, the batches that this thread passes on are from the target. Both
// pointers may be null.
class BatchTargetScope {
 public:
  BatchTargetScope(const BatchTarget* target, DeclaredTypes* types, const BatchFacts& facts = {});
  ~BatchTargetScope();
  BatchTargetScope(const BatchTargetScope&) = delete;
  BatchTargetScope& operator=(const BatchTargetScope&) = delete;

 private:
  friend const BatchTarget* current_batch_target();
  friend const BatchFacts& current_batch_facts();
  friend FamilyType type_declared_by_target(std::string_view name);

  const BatchTarget* const target_;
  DeclaredTypes* const types_;
  const BatchFacts facts_;
  const BatchTargetScope* const before_;
};

// While this exists, the batches that this thread passes on have series under new labels.
class RelabelledScope {
 public:
  struct Change {
    const Series* after;
    const Series* before;
  };

  // The caller owns the changes. The first lookup sorts them.
  explicit RelabelledScope(std::span<Change> changes);
  ~RelabelledScope();
  RelabelledScope(const RelabelledScope&) = delete;
  RelabelledScope& operator=(const RelabelledScope&) = delete;

 private:
  friend const Series& sent_series(const Series& series);

  const std::span<Change> changes_;
  bool is_sorted_ = false;
  const BatchTargetScope* const sender_;
  RelabelledScope* const before_;
};

// Returns the series of a sample as the current batch's sender had it, before any relabelling.
const Series& sent_series(const Series& series);
// Null if the current batch isn't from a target, or its scrape doesn't pass on metadata.
const BatchTarget* current_batch_target();
const BatchFacts& current_batch_facts();
// Returns the metric type that the current batch's sender knows for this name, even if the sender
// doesn't pass on metadata.
FamilyType type_declared_by_target(std::string_view name);

}  // namespace alloy
