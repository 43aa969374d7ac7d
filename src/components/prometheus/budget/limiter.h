// The receiver of prometheus.budget. It passes on the series that fit into the budget, and stores
// each newly admitted series before passing it on.
#pragma once

#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "component/component.h"
#include "components/prometheus/budget/ledger.h"
#include "components/prometheus/budget/moved_series.h"
#include "components/prometheus/budget/place_notes.h"
#include "components/prometheus/remote_write/series_tracker.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "signals/metrics/active_series.h"

namespace alloy {
class StateCopies;
}

namespace alloy::prometheus::budget {

struct Arguments {
  std::vector<MetricsReceiverPointer> forward_to;
  std::vector<MetricsReceiverPointer> overflow_to;
  std::string label;
  int64_t max_series = 0;
  std::map<std::string, int64_t> overrides;
  std::string replica_label;
  std::string cluster_label = remote_write::ReplicaLabels().cluster;
  bool enforce = true;
  Duration stale_after = active_series_window;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::forward_to>("forward_to", "Components that receive the metrics."),
        required<&T::label>("label", "Label whose values each have a budget."),
        required<&T::max_series>("max_series", "Number of active series for each value."),
        optional<&T::overrides>("overrides", "Other numbers for single values."),
        optional<&T::overflow_to>("overflow_to",
                                  "Components that receive the series over a budget."),
        optional<&T::replica_label>("replica_label",
                                    "Label by which the backend deduplicates a pair of senders."),
        optional<&T::cluster_label>("cluster_label",
                                    "Label by which the backend tells such pairs apart."),
        optional<&T::enforce>("enforce", "Whether series over a budget are dropped."),
        optional<&T::stale_after>("stale_after", "How long a series without samples counts."));
  }
  Result<> validate() const;
};

struct AccountInfo {
  std::string value;
  int64_t series = 0;
  int64_t max_series = 0;
  int64_t series_over = 0;
  std::string metric;
  std::string label;

  static constexpr auto schema() {
    using T = AccountInfo;
    return fields(required<&T::value>("value", "Value of the label."),
                  required<&T::series>("series", "Active series within the budget."),
                  required<&T::max_series>("max_series", "The budget."),
                  required<&T::series_over>("series_over", "Active series over the budget."),
                  optional<&T::metric>("metric", "Metric that most series over the budget have."),
                  optional<&T::label>("label", "The label with most values among those."));
  }
};

// All functions may be called from any thread.
class Limiter final : public outgoing::SamplesRelay, public remote_write::KnowsActiveSeries {
 public:
  explicit Limiter(const Options& options);

  void configure(const Arguments& arguments);
  // Non-null `copies` mean that the budget may move to other nodes, and needs its state there.
  void set_copies(StateCopies* copies);
  void end();
  void release_idle();
  void clear();

  // Admits series from the saved file, which count as idle from their saved time until `until_ms`.
  bool restore(std::span<const Note> notes, int64_t until_ms);
  // Tells whether the idle times in the file are out of date, or its last change has failed.
  bool needs_saving();
  // Rewrites the file with all admitted series. It blocks, and calls must not overlap.
  Result<> save();
  // Tells whether nodes that share targets with this one have reported further admitted series.
  bool has_news_of_peers();
  // This call blocks.
  void read_news_of_peers();

  std::vector<AccountInfo> largest_accounts();
  bool is_active(const Series& series) override;

 private:
  Result<> take(const MetricBatch& batch) override;
  size_t pass_overflow(MetricBatch excess, std::span<const Sample> markers);
  bool note_all(const MetricBatch& batch) REQUIRES(mutex_);
  void exempt_reports(const MetricBatch& batch, SteadyTime now) REQUIRES(mutex_);
  void join_copies() REQUIRES(mutex_);
  bool add_places(std::span<const Note> notes, int64_t until_ms) REQUIRES(mutex_);
  void store_new_places() REQUIRES(mutex_);
  void append_note(const std::string& note) REQUIRES(mutex_);
  void copy_all(const std::string& note) REQUIRES(mutex_);
  bool copy_further(const std::string& note) REQUIRES(mutex_);
  Ledger::MoveTest move_test() REQUIRES(mutex_);
  int64_t moved_since_ms() const REQUIRES(mutex_);
  std::string note_of_all() REQUIRES(mutex_);
  Duration save_interval() const REQUIRES(mutex_);
  int64_t now_ms() const { return to_unix_milliseconds(clock_.wall()); }

  const std::string id_;
  // Backups under this id only say which series were passed on; restoring them admits none.
  const std::string passed_id_ = id_ + " passed";
  StateCopies* const peers_;  // Null without clustering.
  const PlaceFile file_;
  Clock& clock_;
  const SteadyTime created_ = clock_.steady();
  Counter& dropped_;
  Counter& dropped_exemplars_;
  SeriesStore& store_;
  Fanout<MetricBatch> overflow_;
  Mutex mutex_;
  Ledger ledger_ GUARDED_BY(mutex_);
  Headroom headroom_ GUARDED_BY(mutex_);
  std::vector<MetricsReceiverPointer> next_ GUARDED_BY(mutex_);
  bool is_enforced_ GUARDED_BY(mutex_) = true;
  Duration stale_after_ GUARDED_BY(mutex_){};
  StateCopies* copies_ GUARDED_BY(mutex_) = nullptr;
  uint64_t joined_news_ GUARDED_BY(mutex_) = 0;
  bool shares_targets_ GUARDED_BY(mutex_) = false;  // Only set if there is an overflow output.
  size_t told_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t read_news_ GUARDED_BY(mutex_) = 0;
  SteadyTime next_reading_ GUARDED_BY(mutex_) = SteadyTime::min();
  MovedSeries moved_ GUARDED_BY(mutex_);
  SteadyTime taken_ GUARDED_BY(mutex_) = SteadyTime::min();  // When the last batch was taken.
  SteadyTime saved_ GUARDED_BY(mutex_) = SteadyTime::min();
  // Over-budget series passed since the last update.
  bool has_passed_excess_ GUARDED_BY(mutex_) = false;
  bool is_stored_ GUARDED_BY(mutex_) = false;  // The state file contains all admitted series.
  // Collects the records that are added during save(), which the new file lacks.
  std::optional<std::string> later_notes_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::budget
