// The receiver of prometheus.aggregate. It counts the samples that a rule matches and passes on the
// others. A batch is counted under one lock, so a result never contains half a scrape.
#pragma once

#include <string>
#include <vector>

#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "component/component.h"
#include "components/prometheus/aggregate/results.h"
#include "components/prometheus/shared/live_metrics.h"

namespace alloy::prometheus::aggregate {

Counter& dropped_counter(MetricRegistry& metrics, std::string reason);

// All functions may be called from any thread.
class Aggregator final : public MetricsRelay, public CountTolerance {
 public:
  // The metrics belong to the component; close() comes before they go.
  explicit Aggregator(const Options& options);

  void configure(std::vector<RulePointer> rules, const Arguments& arguments);

  // The results of an interval, and the state that goes on from them.
  struct Interval {
    Results results;
    std::string state;
  };
  Interval end_interval(int64_t time_ms);
  Result<> send(const Results& results);
  std::string state();
  // Tells whether new series were refused since the last call.
  bool take_has_refused();

  // Counts the samples or adopts the totals in records that are known to be well-formed.
  void take_records(std::string_view records);
  // Sets which results are counted here. Returns the state of those that leave, and forgets it.
  std::string place_groups(Table::OwnerTest is_here, const Table::OwnerTest& is_leaving);
  // Returns the samples of results that aren't counted here, as records.
  std::string take_samples_for_others();

  bool takes_inexact_counts() override { return fanout().takes_inexact_counts(); }
  // Refuses further batches. Results can still be sent.
  void stop_taking() { ExportedReceiver::close(); }
  // Also lets go of all series, since others may keep the receiver for longer than the store lives.
  void shut_down();

 private:
  // Each slot remembers this about its series.
  struct Place {
    uint32_t generation = 0;
    InputNumber input : 30 = 0;  // 0 for a matched series means that there was no room.
    uint32_t is_matched : 1 = 0;
    uint32_t is_passed : 1 = 0;
  };
  struct Passed;

  Result<> take(const MetricBatch& batch) override;
  void sort_out(const MetricBatch& batch, Passed& passed) REQUIRES(mutex_);
  void begin_batch() REQUIRES(mutex_);
  Place find(const Series& series) REQUIRES(mutex_);
  Place look_up(const Series& series) REQUIRES(mutex_);
  void count_sample(Place place, int64_t time_ms, double value, const Buckets* histogram)
      REQUIRES(mutex_);
  Counted count_or_keep(InputNumber input, const Reading& sample, const Buckets* histogram)
      REQUIRES(mutex_);
  void count_record(const Record& record) REQUIRES(mutex_);
  void note(Counted counted);
  std::string write_state() REQUIRES(mutex_);

  SeriesStore& store_;
  Clock& clock_;
  MemoryBudget* const memory_;  // Null if there is no limit.
  const LiveMetrics live_;
  Counter& absorbed_;
  Counter& late_;
  Counter& invalid_;
  Counter& refused_;
  Counter& unsent_;
  Gauge& inputs_;
  Gauge& results_;

  Mutex mutex_;
  Table table_ GUARDED_BY(mutex_);
  std::vector<Place> places_ GUARDED_BY(mutex_);  // The index is the slot.
  size_t inputs_max_ GUARDED_BY(mutex_) = 0;
  // After a start, stored series get the usual time to return, however long the program was away.
  Reading started_ GUARDED_BY(mutex_);
  uint32_t now_s_ GUARDED_BY(mutex_) = 0;
  bool has_room_ GUARDED_BY(mutex_) = true;
  bool has_refused_ GUARDED_BY(mutex_) = false;
  std::string for_others_ GUARDED_BY(mutex_);
  RecordWriter writer_ GUARDED_BY(mutex_);
  std::vector<Label> labels_ GUARDED_BY(mutex_);
  LabelBuilder result_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::aggregate
