// Computes the samples of the intervals that are closed.
#pragma once

#include <deque>
#include <vector>

#include "components/prometheus/aggregate/closing.h"
#include "signals/metrics/declared_types.h"

namespace alloy::prometheus::aggregate {

// Owns its series and histograms, so that it can be sent without a lock. The samples of each series
// are in the order of their times.
class Results {
 public:
  // It is about as large as a scrape, and has each of its classic histograms whole.
  struct Batch {
    std::vector<Sample> samples;
    std::vector<HistogramSample> histograms;
    std::vector<CreatedTimestamp> starts;
    DeclaredTypes types;
  };

  // Computes the outputs of all groups that are ready, and notes in the table that they were sent.
  Results(Table& table, const Closings& closings, int64_t now_ms);

  std::span<Batch> batches() { return batches_; }
  // Removes the samples of the chosen series, and returns their number.
  size_t remove(const std::function<bool(const Series&)>& is_chosen);

 private:
  // A group whose points are being computed.
  struct Subject {
    Table& table;
    Group& group;
    std::span<const InputNumber> inputs;  // They belong to Table::for_each_group().
    std::vector<InputNumber> live = {};   // The inputs that have neither ended nor become idle.
    std::optional<Buckets> layout = {};   // The finest one that its present histograms share.
  };

  void end_family(const SeriesStore& store);
  void add_group(Subject& subject, const Closing& closing, int64_t now_ms);
  void add_intervals(Subject& subject, const Closing& closing);
  void end_vacant_gauge(Subject& subject, const Closing& closing, int64_t before_ms);
  void add_departures(Subject& subject, int64_t until_ms, const InputValues& staying);
  void add_point(Subject& subject, int64_t time_ms, Amount increase, InputValues& values);
  void add_total(Subject& subject, int64_t time_ms, Amount increase, const SeriesRef* series);
  void add_own_points(Group& group, int64_t until_ms, const SeriesRef* series);
  void add(const SeriesRef& series, int64_t time_ms, double value);
  void add(const SeriesRef& series, int64_t time_ms, const Buckets& histogram);

  std::vector<Batch> batches_;
  std::vector<const Group*> family_;  // The last groups, which have the same owner key.
  std::vector<SeriesRef> series_;
  std::deque<NativeHistogram> natives_;
};

}  // namespace alloy::prometheus::aggregate
