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
// Times lie between 0 and this, so their sums and differences can't overflow.
inline constexpr int64_t time_max_ms = int64_t{1} << 50;
// Samples that are dated further ahead of the clock are invalid.
inline constexpr int64_t future_max_ms = 10 * 60'000;
// Queries see the last sample of a series for this long, unless a staleness marker follows.
inline constexpr int64_t lookback_ms = 5 * 60'000;
// This is the usual timeout of a scrape.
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
  // Returns how long a sample counts if its series has one every `step_ms`.
  int64_t lifetime_ms(int64_t step_ms) const { return std::max(stale_after_ms, step_ms * 5 / 2); }
  // A sum whose gauges go raw is sent this long ahead, so that a backend has it in time.
  int64_t lead_ms() const { return std::min({interval_ms / 4, delay_max_ms / 2, int64_t{15'000}}); }
  // Its owner has to know of them before that, so they are announced at least this long ahead.
  int64_t notice_ms() const { return lead_ms() + std::min(2 * lead_ms(), transit_max_ms); }
  // Tells whether a gauge's last value lasts for that, whenever its change comes.
  bool has_time_for_notice(int64_t step_ms) const {
    return 2 * step_ms + notice_ms() + interval_ms < std::min(stale_after_ms, future_max_ms);
  }
  // Returns when a gauge can change places, if that becomes known at this time.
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
  std::vector<double> all = {};                  // Only for quantiles. It isn't stored.
  std::unique_ptr<Buckets> histogram = nullptr;  // The sum of gauge histograms.

  void add(double value);
  void add_histogram(const Buckets& other);
  void add(const InputValues& other);
  InputValues copy() const;
};

// An interval that is still open, or a row of them that are alike. So the silence of a source takes
// the same memory however long it was.
struct Window {
  int64_t first_ms() const { return end_ms - (intervals - 1) * interval_ms; }
  // Returns the first end of its intervals from this time on, which must not be after `end_ms`.
  int64_t end_from(int64_t time_ms) const {
    return time_ms <= first_ms() ? first_ms() : time_ms + (end_ms - time_ms) % interval_ms;
  }

  int64_t end_ms = 0;  // The end of the last interval.
  int64_t intervals = 1;
  int64_t interval_ms = 1;  // It only matters if there are several.
  Amount increase = {};     // The intervals have equal shares of it.
  InputValues values = {};  // They all have these.
};

// Says whether the ends of the intervals between a point and the one before it get points too.
// Those lie on the line between the two.
enum class Gap : uint8_t { empty, filled };

// A value of the one counter of a result that has its labels.
struct OwnPoint {
  int64_t time_ms = 0;
  Amount amount;
  bool is_provisional = false;  // It is the newest sample, and only needed if no other follows.
  Gap gap = Gap::empty;
};

enum class Counted : uint8_t { yes, late, invalid, duplicate };

struct Progress {
  // Describes the time between two samples of a counter.
  struct Span {
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    int64_t closed_ms = never;   // Nothing may be counted until this time, as before `sent_ms`.
    int64_t counted_ms = never;  // What lies before this time was up to another process.
    int64_t step_ms = 0;
    int64_t arrived_ms = 0;
  };

  // Divides an increase among the intervals of its span.
  Counted spread(Amount increase, Span span, const Timing& timing);
  // Notes the values of the result's own counter at the ends of the span's intervals, and on both
  // sides of a reset. They never leave the range of the two samples, so raw ones fit in anywhere.
  void trace_own(Amount before, Amount increase, Amount after, Span span, const Timing& timing);
  // Adds the own point at this end of an interval, if it lies in a gap that is filled.
  void pin_own_point(int64_t end_ms);
  // Returns the window whose first interval ends at `first_ms`. It may end before `last_ms`.
  Window& window_from(int64_t first_ms, int64_t last_ms, int64_t interval_ms);
  Window& window_at(int64_t end_ms) { return window_from(end_ms, end_ms, 1); }
  // Divides the window that has intervals both until this time and after it.
  void cut_after(int64_t time_ms);
  // Gives each interval until this time a window of its own. Rows whose buckets are too many for
  // that shrink to their last interval instead, and earlier ones get no point.
  void separate_until(int64_t time_ms);
  // Removes the windows until this time, and returns the sum of their increases.
  Amount take_until(int64_t time_ms);
  // Returns the part of `late` that belongs into a point at this time.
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
  // Returns the time until which an increase comes too late.
  int64_t closed_ms() const { return before_stop_ms != never ? before_stop_ms : sent_ms; }
  // Returns the time from which the increase of the next point was counted.
  int64_t unsent_from_ms() const { return std::max(is_open ? sent_ms : closed_ms(), began_ms); }
  // Returns the earliest time that the next point may have.
  int64_t next_ms() const { return std::max(sent_ms + 1, first_point_ms); }

  int64_t sent_ms = never;       // The timestamp of the last value or staleness marker.
  int64_t left_open_ms = never;  // The last point of a gauge's failed owner. It isn't stored.
  // While the last sample of a total is that of a stop (see Closing) or a marker, this is the
  // timestamp before it. What was counted after that time isn't late.
  int64_t before_stop_ms = never;
  // The newest sample whose increase has been counted had this time.
  int64_t newest_ms = never;
  double rate = 0;             // The increase per millisecond before the last value.
  int64_t began_ms = never;    // When counting began, as long as nothing has been sent since.
  int64_t zero_ms = 0;         // When the total was last zero, or 0 if that isn't known.
  int64_t first_point_ms = 0;  // Earlier intervals lack inputs, so they get no point.
  // Before this time, the inputs are only known at the ends of intervals of a former length.
  int64_t former_until_ms = 0;
  int64_t former_interval_ms = 1;
  // When the totals were written into a record. A record that comes twice counts once by this.
  int64_t written_ms = never;
  bool is_open = false;       // Values were sent, and no staleness marker after them.
  bool must_restart = false;  // It isn't known which total the backend has.
  bool is_replaced = false;   // The records of `written_ms` were ahead of what was here.
  bool is_copy = false;       // It comes from copies.h, and gives way to what an owner hands over.
  bool is_own = false;        // It has the values of its one series, which has the same labels.
  bool is_handed_over = false;  // Its former owner has told all that it had counted and sent.
  Amount sent;                  // The last total.
  // Increases of intervals that were already closed. They are added bit by bit until
  // `late_until_ms`, because all at once they would be a spike.
  Amount late;
  int64_t late_until_ms = 0;
  std::vector<Window> windows;  // They are sorted by time, and don't overlap.
  int64_t intervals_bound = 0;  // They have at most so many intervals. It spares counting them.
  // These are sorted too. They aren't stored: the next one makes up.
  std::vector<OwnPoint> own_points;
};

// The total goes on from the side that has sent it last. If the two have different histories, the
// backend may have either value, and any but zero could look like a jump.
void join_totals(Progress& ours, const Progress& theirs, const Timing& timing);

}  // namespace alloy::prometheus::aggregate
