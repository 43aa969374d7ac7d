// What a result has sent, and what it has counted for the intervals that are still open.
//
// A point at the time T says what the inputs were at T. For a counter, that lies on the line
// between its samples before and after T. For a gauge, it is the last value before T.
#pragma once

#include <algorithm>
#include <memory>
#include <vector>

#include "components/prometheus/aggregate/buckets.h"

namespace alloy::prometheus::aggregate {

inline constexpr int64_t never = INT64_MIN;
// Timestamps lie between 0 and this limit, so their sums and differences can't overflow.
inline constexpr int64_t time_max_ms = int64_t{1} << 50;
// Samples that are dated further ahead of the clock are invalid.
inline constexpr int64_t future_max_ms = 10 * 60'000;
// Queries see the last sample of a series for this long, unless a staleness marker follows.
inline constexpr int64_t lookback_ms = 5 * 60'000;
// How long a sample may be on its way, which is the usual timeout of a scrape.
inline constexpr int64_t transit_max_ms = 10'000;
// With remote write 1.0, Prometheus sends types apart from the samples, at this interval.
inline constexpr int64_t types_interval_ms = 60'000;
// A result has at most this many open intervals. Beyond that, the oldest get no point.
inline constexpr int64_t windows_max = 4096;
// Above this, a double can't count in steps of 1.
inline constexpr double exact_count_max = 0x1p53;

struct Timing {
  int64_t interval_ms = 60'000;
  int64_t stale_after_ms = 300'000;
  int64_t delay_max_ms = 30'000;

  // Intervals end at multiples of their length, so all nodes use the same timestamps.
  int64_t end_until(int64_t time_ms) const { return time_ms - time_ms % interval_ms; }
  int64_t end_from(int64_t time_ms) const { return end_until(time_ms + interval_ms - 1); }
  // Returns how long a sample stays valid if its series has one every `step_ms`.
  int64_t lifetime_ms(int64_t step_ms) const { return std::max(stale_after_ms, step_ms * 5 / 2); }
  // A sum whose gauges stop being aggregated is sent this much early, to reach the backend in time.
  int64_t lead_ms() const { return std::min({interval_ms / 4, delay_max_ms / 2, int64_t{15'000}}); }
  // A gauge announces its switch at least this long ahead, so the node with its sum knows in time.
  int64_t notice_ms() const { return lead_ms() + std::min(2 * lead_ms(), transit_max_ms); }
  // Tells whether a gauge's last value stays valid through the notice period of any switch.
  bool has_time_for_notice(int64_t step_ms) const {
    return 2 * step_ms + notice_ms() + interval_ms < std::min(stale_after_ms, future_max_ms);
  }
  // Returns when a gauge can move to another result or out of aggregation, if decided at `time_ms`.
  int64_t switch_after(int64_t time_ms, int64_t step_ms) const {
    return end_from(time_ms + (has_time_for_notice(step_ms) ? notice_ms() : 0));
  }
  // Returns how far back a sample may fill intervals.
  int64_t reach_ms(int64_t step_ms) const {
    return std::min(lifetime_ms(step_ms), interval_ms * (windows_max / 2));
  }
};

inline double share_of(int64_t part, int64_t whole) {
  return part >= whole ? 1 : static_cast<double>(part) / static_cast<double>(whole);
}

// An increase of a counter or of a native histogram.
struct Amount {
  double value = 0;
  std::unique_ptr<Buckets> histogram = nullptr;

  static Amount of(double value, const Buckets* histogram) {
    return {value, histogram != nullptr ? std::make_unique<Buckets>(*histogram) : nullptr};
  }
  Amount copy() const { return of(value, histogram.get()); }
  // Returns false if the histograms can't be merged.
  bool add(const Amount& other);
  // Splits off a share between 0 and 1. The parts of a whole number add up to exactly that number.
  Amount take(double share);
  // Returns what a counter that hasn't been reset has gained since it had the other value.
  Amount since(const Amount& before) const;
  double size() const { return value + (histogram ? histogram->count : 0); }
  bool is_zero() const { return value == 0 && (!histogram || histogram->count == 0); }
};

// The values that the inputs had at one moment.
struct InputValues {
  uint32_t count = 0;
  double sum = 0;
  double min = 0;
  double max = 0;
  std::vector<double> all = {};                  // All values, for quantiles only; not saved.
  std::unique_ptr<Buckets> histogram = nullptr;  // The sum of gauge histograms.

  void add(double value);
  void add_histogram(const Buckets& other);
  void add(const InputValues& other);
  InputValues copy() const;
};

// An open interval, or a run of equal open intervals. So the silence of a source takes the same
// memory however long it was.
struct Window {
  int64_t first_ms() const { return end_ms - (intervals - 1) * interval_ms; }
  // Returns the first interval end at or after `time_ms`, which must not be after `end_ms`.
  int64_t end_from(int64_t time_ms) const {
    return time_ms <= first_ms() ? first_ms() : time_ms + (end_ms - time_ms) % interval_ms;
  }

  int64_t end_ms = 0;  // The end of the last interval.
  int64_t intervals = 1;
  int64_t interval_ms = 1;  // Only matters if `intervals` exceeds 1.
  Amount increase = {};     // The total, divided equally among the intervals.
  InputValues values = {};  // The same for all intervals.
};

// Says whether the interval ends between a point and its predecessor get interpolated points.
enum class Gap : uint8_t { empty, filled };

// An unaggregated value of a counter that is its aggregate's only input and has the same labels.
struct OwnPoint {
  int64_t time_ms = 0;
  Amount amount;
  bool is_provisional = false;  // The newest sample; only sent if no other follows.
  Gap gap = Gap::empty;
};

enum class Counted : uint8_t { yes, late, invalid, duplicate, refused };

struct Progress {
  // Describes the time between two samples of a counter.
  struct Span {
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    int64_t closed_ms = never;   // Nothing up to this time may be counted.
    int64_t counted_ms = never;  // Another process was responsible before this time.
    int64_t step_ms = 0;
    int64_t arrived_ms = 0;
  };

  // Distributes a counter's increase over the output intervals that its time span covers.
  Counted spread(Amount increase, Span span, const Timing& timing);
  // Records the values of an aggregate's only counter at each interval end in the span, and around
  // a reset. They stay between the two samples' values, so unaggregated samples fit in anywhere.
  void trace_own(Amount before, Amount increase, Amount after, Span span, const Timing& timing);
  // Adds the counter's interpolated value at this interval end, if that lies in a filled gap.
  void pin_own_point(int64_t end_ms);
  // Returns the window whose first interval ends at `first_ms`. It may end before `last_ms`.
  Window& window_from(int64_t first_ms, int64_t last_ms, int64_t interval_ms);
  Window& window_at(int64_t end_ms) { return window_from(end_ms, end_ms, 1); }
  // Splits the window that spans `time_ms` into the intervals up to that time and those after it.
  void cut_after(int64_t time_ms);
  // Gives each interval up to this time its own window. A window with too many buckets to copy
  // shrinks to its last interval instead, and its earlier intervals get no point.
  void separate_until(int64_t time_ms);
  // Removes the windows until this time, and returns the sum of their increases.
  Amount take_until(int64_t time_ms);
  // Returns the share of the late increases that goes into the point at this time.
  Amount take_late(int64_t time_ms);
  void begin_at(int64_t time_ms) {
    if (!is_open && (began_ms == never || time_ms < began_ms)) began_ms = time_ms;
  }
  void skip_until(int64_t time_ms) { first_point_ms = std::max(first_point_ms, time_ms); }
  // Follows a change of `interval`. No sample that has been counted is later than `until_ms`.
  void refit(int64_t former_ms, int64_t until_ms, const Timing& timing);
  bool has_point_at(int64_t end_ms) const {
    return end_ms >= former_until_ms || end_ms % former_interval_ms == 0;
  }
  // Returns the time up to which output is final, so that older increases come too late.
  int64_t closed_ms() const { return before_stop_ms != never ? before_stop_ms : sent_ms; }
  // Returns the time from which the increase of the next point was counted.
  int64_t unsent_from_ms() const { return std::max(is_open ? sent_ms : closed_ms(), began_ms); }
  // Returns the earliest time that the next point may have.
  int64_t next_ms() const { return std::max(sent_ms + 1, first_point_ms); }

  int64_t sent_ms = never;       // The timestamp of the last value or staleness marker.
  int64_t left_open_ms = never;  // The last gauge point of a failed owner. It isn't saved.
  // If the total's last sample was a staleness marker or sent at a stop (see Closing), this is the
  // timestamp of the sample before it. Increases after that time aren't late.
  int64_t before_stop_ms = never;
  // The newest sample whose increase has been counted had this time.
  int64_t newest_ms = never;
  double rate = 0;             // The increase per millisecond before the last value.
  int64_t began_ms = never;    // When counting began, as long as nothing has been sent since.
  int64_t zero_ms = 0;         // When the total was last zero, or 0 if that isn't known.
  int64_t first_point_ms = 0;  // Earlier intervals lack inputs, so they get no point.
  // Before this time, input values are only known at multiples of the previous interval length.
  int64_t former_until_ms = 0;
  int64_t former_interval_ms = 1;
  // When the totals were written into a record. It keeps a repeated record from counting twice.
  int64_t written_ms = never;
  bool is_open = false;         // Values were sent, and no staleness marker after them.
  bool must_restart = false;    // The total that the backend has is unknown.
  bool is_replaced = false;     // The records of `written_ms` have replaced older local state.
  bool is_copy = false;         // The state is a backup (copies.h), which a handover replaces.
  bool is_own = false;          // The result mirrors its only input, which has the same name.
  bool is_handed_over = false;  // The previous owner node has transferred all its state.
  Amount sent;                  // The last total that was sent.
  // Increases of intervals that were already closed. They are added bit by bit until
  // `late_until_ms`, because all at once they would be a spike.
  Amount late;
  int64_t late_until_ms = 0;
  std::vector<Window> windows;  // Sorted by time, without overlap.
  int64_t intervals_bound = 0;  // At least the number of open intervals; saves counting them.
  // The points are sorted by time. They aren't saved, since the next point makes up for them.
  std::vector<OwnPoint> own_points;
};

// The merged total continues from whichever node sent it last. If their histories differ, the
// backend may have either value, and anything but a zero could look like a jump.
void join_totals(Progress& ours, const Progress& theirs, const Timing& timing);

}  // namespace alloy::prometheus::aggregate
