// Computes the samples of the intervals that are closed.
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "components/prometheus/aggregate/closing.h"
#include "signals/metrics/declared_types.h"

namespace alloy::prometheus::aggregate {

// Owns its series and histograms, so that it can be sent without a lock. The samples of each series
// are in the order of their times. Those that fill a gap are only made while they are sent.
class Results {
 public:
  // A batch is about as large as a scrape, and never splits a classic histogram.
  struct Batch {
    std::vector<Sample> samples;
    std::vector<HistogramSample> histograms;
    std::vector<CreatedTimestamp> starts;
    DeclaredTypes* types = nullptr;
  };

  // Computes the outputs of all groups that are ready, and notes in the table that they were sent.
  Results(Table& table, const Closings& closings, int64_t now_ms);

  // Calls `visit` with each batch, which is never empty and only valid during the call.
  void for_each_batch(const std::function<void(const Batch&)>& visit);
  // Removes the samples of the chosen series, and returns their number.
  size_t remove(const std::function<bool(const Series&)>& is_chosen);

 private:
  struct Point {
    const Series* series = nullptr;  // Null if the point has been removed.
    int64_t time_ms = 0;
    double value = 0;
    const NativeHistogram* histogram = nullptr;
    int64_t zero_ms = never;  // Only a total has a start time.
    uint32_t filled = 0;      // The number of interpolated points before this one.
    uint32_t distance = 0;    // The distance back to the series' previous point.
  };
  // A set of points that never splits the parts of a classic histogram.
  struct Part {
    std::vector<Point> points;
    size_t filled = 0;  // The sum of `filled` over all points.
    DeclaredTypes types;
  };
  class Batcher;

  // A group whose points are being computed.
  struct Subject {
    Table& table;
    Group& group;
    std::span<const InputNumber> inputs;  // Table::for_each_group() owns the inputs.
    std::vector<InputNumber> live = {};   // The inputs that have neither ended nor become idle.
    std::optional<Buckets> layout = {};   // The finest layout that the live histograms share.
  };

  void end_family(const SeriesStore& store);
  void add_group(Subject& subject, const Closing& closing, int64_t now_ms);
  void add_intervals(Subject& subject, const Closing& closing);
  void end_vacant_gauge(Subject& subject, const Closing& closing, int64_t before_ms);
  void add_departures(Subject& subject, int64_t until_ms, const InputValues& staying);
  void add_point(Subject& subject, int64_t time_ms, Amount increase, InputValues& values,
                 Gap gap = Gap::empty);
  void add_total(Subject& subject, int64_t time_ms, Amount increase, const SeriesRef* series);
  void add_own_points(Group& group, int64_t until_ms, const SeriesRef* series);
  const Series* keep(const SeriesRef& series);
  void add(const SeriesRef& series, int64_t time_ms, double value);
  void add(const SeriesRef& series, int64_t time_ms, const Buckets& histogram);
  // Fills the gap before the point that was added last.
  void fill_gap();

  Timing timing_;
  std::vector<Part> parts_;
  std::vector<const Group*> family_;  // The latest groups; all share one owner key.
  std::deque<SeriesRef> series_;
  std::deque<NativeHistogram> natives_;
};

}  // namespace alloy::prometheus::aggregate
