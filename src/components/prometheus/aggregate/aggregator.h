// The receiver of prometheus.aggregate. It counts the samples that a rule matches and passes on the
// others. Closing intervals and sending their results is in aggregator_output.cc, and what follows
// a change of the rules in former_places.cc, neighbours.cc and cluster/arriving_gauges.cc.
//
// These invariants hold through each change, and changes_test.cc checks them:
// - A series counts in one place (raw or in a result) at a time. Gauges move at an interval's end.
// - A label set has one history in the backend. A new writer continues it or begins at zero. A raw
//   series can do neither, so a total with the labels of a raw series also takes its values.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "component/component.h"
#include "components/prometheus/aggregate/cluster/other_rules.h"
#include "components/prometheus/aggregate/guessed_types.h"
#include "components/prometheus/aggregate/neighbours.h"
#include "components/prometheus/aggregate/passed_series.h"
#include "components/prometheus/aggregate/results.h"
#include "components/prometheus/aggregate/rules/rule_views.h"
#include "components/prometheus/shared/live_metrics.h"
#include "components/shared/outgoing/storage/sample_route.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate {

Counter& dropped_counter(MetricRegistry& metrics, std::string reason);

// All functions may be called from any thread.
class Aggregator final : public outgoing::SamplesRelay {
 public:
  // The metrics belong to the component, so close() must be called before they are destroyed.
  explicit Aggregator(const Options& options);

  void configure(std::vector<RulePointer> rules, const Arguments& arguments);

  // The results of closed intervals, and the state from which counting continues.
  struct Closed {
    Results results;
    std::string state;
    std::string problem;  // Says what is wrong with the results, or is empty.
    std::vector<std::string> doubts = {};
  };
  // Is called each second. Returns results at least once per interval, and seldom more often.
  std::optional<Closed> close_intervals();
  // Closes intervals at a stop. By default, it doesn't wait for any input.
  Closed close_at_stop(Closings::Occasion occasion = Closings::Occasion::stop);
  Result<> send(Results& results);
  // Ends gauges that are still sent raw while they wait to switch to a new rule, but get no more
  // scrapes here, because of a stop or a moved target. It is called each second, and at a stop.
  void end_missed_switches(Closings::Occasion occasion);
  // Ends the aggregated gauges, whose inputs may continue raw or under other rules. The time must
  // be before the first point of a series that replaces one, or a backend would refuse that point.
  void end_gauge_results(int64_t time_ms, const std::set<uint64_t>& spared_rules);
  // Ends the sums of gauges whose targets move to cluster members that haven't taken the sums over.
  void end_shared_gauges(int64_t time_ms);
  // Call it after configure() and restore(). Results follow their rule if it moved between
  // components.
  void meet_neighbours();
  // A removed component passes `ran_since_ms`, so that its results move along with their rules. It
  // then gets the keys of the rules that are new in other components.
  std::set<uint64_t> leave_neighbours(std::optional<int64_t> ran_since_ms = std::nullopt);
  // With peers, results don't move to another component, since other nodes may continue them.
  void set_has_peers(bool has_peers) { has_peers_ = has_peers; }
  std::string state();
  std::vector<GuessedType> guessed_types();
  // Tells whether a rule has matched a series that may go to another node next: a pushed one, or
  // one from a scrape that shares its targets in a cluster.
  bool has_shared_sources();
  // The key is a label that a rule has removed from a series, and the value is that rule's match.
  using RemovedLabels = std::map<std::string, std::string, std::less<>>;
  RemovedLabels removed_labels();
  std::vector<RuleView> rule_views();
  std::set<uint64_t> misleading_names();
  void restore_misleading_names(std::set<uint64_t> names);
  std::string passed_series();
  void restore_passed_series(std::string_view saved);
  // Returns the rules' key, or "" while the rules count as new. They must still count as new after
  // a restart, since prometheus.budget may not have admitted their results yet.
  std::string settled_rules();
  // Restores the rules' key that settled_rules() returned. Without one, the rules count as
  // unchanged.
  void restore_settled_rules(const std::optional<std::string>& saved);
  void set_mixed_cluster(bool is_mixed);
  void set_raw_members(bool has_any) {
    const MutexLock lock(mutex_);
    table_.set_raw_members(has_any);
  }
  void set_other_rules(std::span<const MemberRules> others);
  // While `is_held` is set, this node's samples aren't added to any aggregation result.
  void set_held(bool is_held) { is_held_ = is_held; }
  // Another node doesn't answer, so the silence of a target doesn't show that it has gone.
  void await_targets() {
    const MutexLock lock(mutex_);
    table_.await_member(to_unix_milliseconds(clock_.wall()));
  }
  void set_singleton(bool is_singleton) {
    const MutexLock lock(mutex_);
    table_.set_singleton(is_singleton);
  }
  void set_shared_until(int64_t time_ms) {
    const MutexLock lock(mutex_);
    table_.set_shared_until(time_ms);
  }

  // Adopts valid totals from disk: all if they are known to fit, else as many as memory allows.
  // Without stored totals, output begins after `overlap`, which gives a predecessor time to stop.
  enum class Fit : uint8_t { unknown, proven };
  void restore(std::string_view records, Duration overlap = {}, Fit fit = Fit::unknown);
  // Notes that restored pushed gauges may have ended without a staleness marker; see LostMarkers.
  void doubt_pushed_gauges();
  // Takes valid records from another node, and counts their samples or adopts their totals.
  void take_records(std::string_view records);
  // Sets which aggregates this node computes. Returns the state of those that leave, and forgets
  // it.
  std::string place_groups(Table::OwnerTest is_here, const Table::OwnerTest& is_leaving);
  // Forgets all totals. Unless the name is empty, the results get it as a label from now on.
  void begin_again(std::string node_name);
  // Returns, as encoded records, the samples whose results other nodes aggregate.
  std::string take_samples_for_others();

  // Refuses further batches. Results can still be sent.
  void stop_taking() { ExportedReceiver::close(); }
  // Also releases all series, since other components may keep the receiver beyond the store's life.
  void shut_down();

 private:
  // Says for each series whether it is aggregated, forwarded unchanged, or both.
  struct Place {
    uint32_t generation = 0;
    InputNumber input : 30 = 0;  // If matched, 0 means that the table was full.
    uint32_t is_matched : 1 = 0;
    uint32_t is_passed : 1 = 0;

    // A muted series is neither aggregated nor passed on, while its routing by the old rules is
    // kept.
    bool is_muted() const { return !is_matched && !is_passed; }
  };
  // Maps a replica's series to its input. Replicas share one input, so the input can't hold this.
  struct ReplicaPlace {
    uint64_t input_id = 0;
    Replica replica = 0;
    bool is_new = false;  // No sample has been counted since the input was looked up.
  };
  // The part of a batch that is passed on unaggregated.
  struct Passed {
    std::vector<Sample> samples;
    std::vector<HistogramSample> histograms;
    std::vector<Exemplar> exemplars;
    std::vector<CreatedTimestamp> created;
    std::vector<SeriesMetadata> metadata;
    std::vector<SeriesRef> described;  // Keeps the result series in this batch alive.
  };
  // A gauge that is sent unaggregated until `time_ms`, or from then on. Its last scrape before that
  // is overdue at `due_ms`.
  struct Switch {
    SeriesRef series;
    int64_t time_ms = 0;
    int64_t due_ms = 0;
    bool only_awaits_marker = false;  // The gauge is no longer sent unaggregated.
    int64_t step_ms = 0;
  };
  struct IndexedRules {
    RuleIndex index;
    bool have_sent_raw = false;  // Series that they pass were sent raw; see MemberRules.
  };
  // Describes the scrape that the current batch is from, if there is one.
  struct Scrape {
    const BatchFacts& facts = current_batch_facts();
    const int64_t time_ms = facts.reports.empty() ? never : facts.reports.front().timestamp_ms;
    const int64_t step_ms = std::min<int64_t>(facts.scrape_interval / 1ms, Reading::step_max_ms);
    // The scrape's list of added series is only valid right after a successful scrape.
    const bool follows_success =
        time_ms != never && time_ms < facts.previous_scrape_ms + 2 * step_ms;
    const std::unordered_set<const Series*> added{facts.added.begin(), facts.added.end()};

    // The results of an upstream aggregation count as pushed.
    bool is_pushed() const { return facts.previous_push_ms != nullptr || facts.is_aggregated; }
    bool has_source() const { return time_ms != never || is_pushed(); }
    bool has_added(const Series& series) const { return added.contains(&sent_series(series)); }
  };
  using PassTime = std::optional<int64_t>;  // Empty for a sample that isn't passed on.
  struct Way {
    PassTime pass_ms;
    int64_t begins_ms = 0;  // The time from which the sample counts in a result, if it does.
  };
  enum class StartSource : uint8_t { batch, facts };
  // A result whose rule is gone.
  struct Orphan {
    SeriesRef result;
    RecordHead head;
    bool may_stay = false;  // An edited rule may still produce this result.
  };
  enum class Loss : uint8_t { rules, component };
  struct Estate {
    std::string records = {};
    std::string replica_label;
    bool may_lack_markers = false;  // Staleness markers may be missing; see LostMarkers.
  };

  std::set<uint64_t> new_rules(int64_t after_ms);
  std::vector<MetricsReceiverPointer> outlet();
  void hand_over_to(Aggregator& heir, std::optional<int64_t> ran_since_ms);
  std::vector<Orphan> find_orphans(Loss loss);
  std::unordered_set<uint64_t> choose_orphans(std::span<const Orphan> orphans,
                                              const std::set<uint64_t>& rules);
  Estate release(const std::unordered_set<uint64_t>& chosen);
  void inherit(const Estate& estate, const std::unordered_set<uint64_t>& chosen);

  Result<> take(const MetricBatch& batch) override;
  void sort_out_descriptions(const MetricBatch& batch, Passed& passed) REQUIRES(mutex_);
  void sort_out_samples(const MetricBatch& batch, const Scrape& scrape, Passed& passed)
      REQUIRES(mutex_);
  void prefetch_after(std::span<const Sample> samples, const Sample& sample) REQUIRES(mutex_);
  void count_start(const CreatedTimestamp& start, StartSource source) REQUIRES(mutex_);
  void count_known_starts(const MetricBatch& batch) REQUIRES(mutex_);
  void count_new_counters(const MetricBatch& batch, const Scrape& scrape) REQUIRES(mutex_);
  void follow_own_result(const Series& series, Place former) REQUIRES(mutex_);
  void retire_places() REQUIRES(mutex_);
  int64_t time_of_switch(const Sample& sample) REQUIRES(mutex_);
  Way change_way(const Sample& sample, int64_t time_ms, const Scrape& scrape, Passed& passed)
      REQUIRES(mutex_);
  PassTime pass_at_switch(Sample sample, int64_t switch_ms, Passed& passed) REQUIRES(mutex_);
  int64_t end_raw_gauge(const Sample& sample, Place place, const Scrape& scrape, Passed& passed)
      REQUIRES(mutex_);
  // An upstream aggregation's series move among cluster members without notice, so a series'
  // previous point may have been handled by other rules.
  bool is_roaming(const BatchFacts& facts) const REQUIRES(mutex_) {
    return facts.is_aggregated && !other_rules_.empty();
  }
  // Tells whether this is the last scrape before `switch_ms`, allowing the next one to come early.
  static bool is_last_before(int64_t switch_ms, int64_t scrape_ms, int64_t step_ms) {
    return scrape_ms >= switch_ms || scrape_ms + step_ms * 9 / 10 > switch_ms;
  }
  bool was_raw_elsewhere(const Series& series, const Scrape& scrape) REQUIRES(mutex_);
  void end_other_place(const Series& series, const Scrape& scrape) REQUIRES(mutex_);
  void end_pushed_place(const Sample& sample, const Scrape& scrape) REQUIRES(mutex_);
  bool end_in_result_of(const Rule& rule, const Series& series, Reading marker) REQUIRES(mutex_);
  void part_from_other_totals(const Series& series, Place place, Reading sample,
                              const Buckets* histogram, const Scrape& scrape) REQUIRES(mutex_);
  bool is_former_input_of(const Series& series, InputNumber input) REQUIRES(mutex_);
  void count_parting(const Record& record) REQUIRES(mutex_);
  bool may_arrive(const Scrape& scrape) const REQUIRES(mutex_) {
    if (scrape.facts.previous_push_ms != nullptr)
      return !other_rules_.empty() || !former_rules_.rules().empty();
    return scrape.facts.is_shared && scrape.step_ms != 0 &&
           (!other_rules_.empty() || !arrivals_.empty());
  }
  PassTime pass_after_arrival(Sample sample, const Scrape& scrape) REQUIRES(mutex_);
  bool is_said_to_be_raw(const Series& series, const Rule& rule) REQUIRES(mutex_);
  void add_markers(const Group& group, int64_t time_ms, Passed& markers) REQUIRES(mutex_);
  void send_markers(std::span<const Sample> markers, const BatchFacts& facts);
  void count_into_former_total(const Series& series, Place place, const Reading& sample,
                               const Buckets* histogram, const Scrape& scrape) REQUIRES(mutex_);
  Place former_place(const Series& series) const REQUIRES(mutex_);
  void find_stored_place(const Series& series) REQUIRES(mutex_);
  int64_t end_former_place(const Series& series, int64_t time_ms, Passed& passed) REQUIRES(mutex_);
  void begin_batch() REQUIRES(mutex_);
  size_t room() REQUIRES(mutex_);
  static constexpr size_t closing_bytes_per_input = 36;
  // Returns about how much extra memory closing the intervals needs, which the table must leave
  // free. Each result's labels are copied into the state, a writer's record and its request.
  size_t closing_bytes() const REQUIRES(mutex_) {
    return table_.inputs_count() * closing_bytes_per_input + table_.groups_count() * 640 +
           result_bytes() + table_.bucket_bytes();
  }
  // Returns the part of that memory which depends on the results' labels and outputs.
  size_t result_bytes() const REQUIRES(mutex_) {
    return table_.label_bytes() * 3 + table_.output_bytes();
  }
  bool is_memory_limited() const { return memory_ != nullptr && memory_->limit() != 0; }
  void note_size() REQUIRES(mutex_);
  bool can_close(size_t freed_bytes = 0) REQUIRES(mutex_) {
    return memory_->room() > closing_bytes() - std::min(closing_bytes(), freed_bytes);
  }
  void admit_in_order(const MetricBatch& batch, const Scrape& scrape) REQUIRES(mutex_);
  bool admits_result(const Rule& rule, uint64_t gathering_id) REQUIRES(mutex_);
  bool admits_sample_for_others(const Reading& sample) REQUIRES(mutex_);
  bool admits_buckets(InputNumber input, const Buckets& histogram) REQUIRES(mutex_);
  bool admits_input(uint64_t gathering_id = 0) REQUIRES(mutex_);
  Place find(const Series& series) REQUIRES(mutex_);
  bool leads_to(const Series& series, InputNumber input) REQUIRES(mutex_);
  Place look_up(const Series& series) REQUIRES(mutex_);
  Replica take_replica_label() REQUIRES(mutex_);
  void note_removed_labels(const Rule& rule) REQUIRES(mutex_);
  Kind declared_kind(const Series& series) const;
  void count_sample(const Series& series, Place place, Reading sample, const Buckets* histogram,
                    const Scrape& scrape, int64_t begins_ms) REQUIRES(mutex_);
  Counted count_or_keep(InputNumber input, Reading sample, const Buckets* histogram,
                        Replica replica = 0) REQUIRES(mutex_);
  Counted count_here(InputNumber input, Reading sample, const Buckets* histogram, Replica replica)
      REQUIRES(mutex_);
  Replica replica_of(const Series& series) const REQUIRES(mutex_) {
    return series.slot() < replica_places_.size() ? replica_places_[series.slot()].replica : 0;
  }
  // Tells whether the series' previous sample may have been routed elsewhere.
  bool is_new_here(const Series& series, InputNumber input, const BatchFacts& facts)
      REQUIRES(mutex_) {
    return (replica_of(series) != 0 &&
            std::exchange(replica_places_[series.slot()].is_new, false)) ||
           table_.input(input).scraped_ms < facts.previous_scrape_ms || facts.is_new_target ||
           is_roaming(facts);
  }
  // Notes that the series is routed elsewhere from now on, so its total must not fill the gap.
  void end_input(InputNumber input, int64_t time_ms) REQUIRES(mutex_) {
    count_or_keep(input, {.time_ms = time_ms, .value = stale_marker(), .is_start = true}, nullptr);
  }
  void count_record(const Record& record) REQUIRES(mutex_);
  void note(Counted counted, size_t samples = 1) REQUIRES(mutex_);
  void refuse(size_t samples) REQUIRES(mutex_);

  Closed close_with(Closings closings) REQUIRES(mutex_);
  bool has_passed(const Series& series) REQUIRES(mutex_);
  void report_contested(const Group& group) REQUIRES(mutex_);
  std::string withhold_contested(Results& results, const Closings& closings) REQUIRES(mutex_);
  std::string write_state() REQUIRES(mutex_);
  std::string key_of_rules() REQUIRES(mutex_);

  SeriesStore& store_;
  Clock& clock_;
  MemoryBudget* const memory_;    // Null if there is no limit.
  Neighbours* const neighbours_;  // This service may be null.
  Headroom headroom_ GUARDED_BY(mutex_);
  const LiveMetrics live_;
  Counter& absorbed_;
  Counter& duplicates_;
  Counter& late_;
  Counter& invalid_;
  Counter& refused_;
  Counter& unsent_;
  Counter& withheld_;
  Gauge& inputs_;
  Gauge& results_;
  Gauge& lag_;

  Mutex mutex_;
  int64_t now_ms_ GUARDED_BY(mutex_);  // The time of the current batch or interval closing.
  Table table_ GUARDED_BY(mutex_);
  std::vector<Place> places_ GUARDED_BY(mutex_);  // Indexed by the series' slot.
  // Indexed by the series' slot; only used if there are replicas.
  std::vector<ReplicaPlace> replica_places_ GUARDED_BY(mutex_);
  std::string replica_label_ GUARDED_BY(mutex_);
  RemovedLabels removed_labels_ GUARDED_BY(mutex_);
  std::string rules_problem_ GUARDED_BY(mutex_);
  // The keys of rules that matched.
  std::unordered_set<uint64_t> matched_rules_ GUARDED_BY(mutex_);
  // Where each series went under the former rules (a result or unaggregated), until its next
  // sample.
  std::vector<Place> former_places_ GUARDED_BY(mutex_);
  std::unordered_map<uint32_t, Switch> switches_ GUARDED_BY(mutex_);  // Keyed by the series' slot.
  // Gauges that another member aggregated, and that are sent unaggregated from their switch time
  // on.
  std::unordered_map<uint32_t, Switch> arrivals_ GUARDED_BY(mutex_);
  std::vector<IndexedRules> other_rules_ GUARDED_BY(mutex_);
  RuleIndex former_rules_ GUARDED_BY(mutex_);  // Empty outside of a cluster.
  PassedSeries passed_series_ GUARDED_BY(mutex_);
  std::atomic<bool> is_held_ = false;
  std::atomic<bool> has_peers_ = false;
  // The uids of the output series that moved to another component since intervals were last closed.
  std::unordered_set<uint64_t> released_ GUARDED_BY(mutex_);
  bool are_rules_reloaded_ GUARDED_BY(mutex_) = false;
  std::vector<MetricsReceiverPointer> next_ GUARDED_BY(mutex_);
  // Per metric, the sets of label names that its stored aggregates had at startup.
  std::map<std::string, std::set<std::vector<std::string>>, std::less<>> stored_shapes_
      GUARDED_BY(mutex_);
  std::unordered_set<uint64_t> added_rules_ GUARDED_BY(mutex_);  // Keys of the last added rules.
  std::vector<SeriesRef> muted_ GUARDED_BY(mutex_);  // Keeps the slots of muted series alive.
  int64_t rules_changed_ms_ GUARDED_BY(mutex_) = 0;
  // prometheus.budget exempts the results of new rules until this time. It is set when the first
  // results are sent, since they may be late.
  static constexpr int64_t until_first_results = INT64_MAX;
  int64_t rules_new_until_ms_ GUARDED_BY(mutex_) = until_first_results;
  // When a raw series with the labels of a result was last passed on, keyed by the series' uid.
  std::unordered_map<uint64_t, int64_t> contested_ GUARDED_BY(mutex_);
  std::string contested_problem_ GUARDED_BY(mutex_);
  uint64_t contested_uid_ GUARDED_BY(mutex_) = 0;  // The series that the problem text names.
  size_t state_bytes_ GUARDED_BY(mutex_) = 0;  // The size of the last saved state, with histograms.
  size_t inputs_max_ GUARDED_BY(mutex_) = 0;
  int64_t called_ms_ GUARDED_BY(mutex_);  // The last call of close_intervals().
  int64_t closed_ms_ GUARDED_BY(mutex_);  // When close_intervals() last returned results.
  int64_t next_look_ms_ GUARDED_BY(mutex_) = 0;
  int64_t rested_ms_ GUARDED_BY(mutex_) = 0;
  int64_t swept_ms_ GUARDED_BY(mutex_) = 0;  // When ended series were last removed to make room.
  std::vector<RuleView> views_ GUARDED_BY(mutex_);
  int64_t viewed_ms_ GUARDED_BY(mutex_) = 0;
  bool has_ended_inputs_ GUARDED_BY(mutex_) = false;
  bool has_room_ GUARDED_BY(mutex_) = true;
  // What result_bytes() was when there was last enough memory to close the intervals.
  size_t closable_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t admitted_key_ GUARDED_BY(mutex_) = 0;  // The owner key of the last admitted series.
  bool has_refused_ GUARDED_BY(mutex_) = false;
  bool had_refused_ GUARDED_BY(mutex_) = false;  // The same, between the last two closings.
  bool has_shared_sources_ GUARDED_BY(mutex_) = false;
  std::string for_others_ GUARDED_BY(mutex_);
  RecordWriter writer_ GUARDED_BY(mutex_);
  std::vector<Label> labels_ GUARDED_BY(mutex_);
  LabelBuilder result_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::aggregate
