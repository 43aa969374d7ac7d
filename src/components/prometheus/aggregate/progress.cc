#include "components/prometheus/aggregate/progress.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace alloy::prometheus::aggregate {
namespace {

// Late increases are spread over this many times their own duration, so an input's rate is a
// quarter too high meanwhile.
constexpr int64_t catch_up_factor = 4;
// Increases that are late by more than this are dropped.
constexpr int64_t late_max_ms = 15 * 60'000;
// Whole counts are split in steps of 1/1024, which doubles add without rounding.
constexpr double parts_per_count = 1024;
// If splitting a result's multi-interval windows would copy more buckets than this, each window
// puts its increase into its last interval, and its earlier intervals get no point.
constexpr size_t copied_buckets_max = 65'536;

bool add_buckets(std::unique_ptr<Buckets>& sum, const Buckets& other) {
  if (sum) return sum->add(other);
  sum = std::make_unique<Buckets>(other);
  return true;
}

bool continues(const Progress& later, const Progress& earlier) {
  return later.zero_ms != 0 && later.zero_ms == earlier.zero_ms &&
         later.sent_ms >= earlier.sent_ms && later.sent.size() >= earlier.sent.size();
}

// Makes room for more open intervals. If necessary, the oldest pass their increase to the next.
void make_room(Progress& progress, int64_t intervals) {
  if ((progress.intervals_bound += intervals) <= windows_max) return;
  std::vector<Window>& windows = progress.windows;
  int64_t present = 0;
  for (const Window& window : windows) present += window.intervals;
  if (present + intervals > windows_max) {
    int64_t surplus = present - (windows_max / 2 - 1);
    present -= surplus;
    auto last = windows.begin();
    for (; last->intervals < surplus; ++last) surplus -= last->intervals;
    const Amount oldest = progress.take_until(last->first_ms() + (surplus - 1) * last->interval_ms);
    progress.cut_after(windows.front().first_ms());
    windows.front().increase.add(oldest);
    progress.skip_until(windows.front().end_ms);
  }
  progress.intervals_bound = present + intervals;
}

// Returns how many buckets are copied if each interval up to `until_ms` gets its own window.
size_t buckets_to_copy(const Window& row, int64_t until_ms) {
  if (row.first_ms() > until_ms) return 0;
  const int64_t copies = row.end_ms <= until_ms ? row.intervals - 1
                                                : (until_ms - row.first_ms()) / row.interval_ms + 1;
  size_t buckets = 0;
  for (const Buckets* one : {row.increase.histogram.get(), row.values.histogram.get()})
    if (one != nullptr) buckets += one->size();
  return buckets * static_cast<size_t>(copies);
}

// A window that isn't aligned with our intervals is merged one interval at a time. `copied_buckets`
// counts the buckets copied for that.
void join_window(Progress& ours, const Window& theirs, const Timing& timing,
                 size_t& copied_buckets) {
  int64_t from_ms = ours.sent_ms + 1;
  if (theirs.intervals > 1 &&
      (theirs.interval_ms != timing.interval_ms || theirs.end_ms % timing.interval_ms != 0) &&
      (copied_buckets += buckets_to_copy(theirs, INT64_MAX)) > copied_buckets_max) {
    ours.skip_until(theirs.end_ms);
    from_ms = std::max(from_ms, theirs.end_ms);
  }
  Amount rest = theirs.increase.copy();
  for (int64_t left = theirs.intervals; left > 0;) {
    const int64_t their_ms = theirs.end_ms - (left - 1) * theirs.interval_ms;
    if (their_ms < ours.sent_ms) {
      rest.take(share_of(1, left--));
      continue;
    }
    const int64_t end_ms = timing.end_from(std::max(their_ms, from_ms));
    const bool fits = end_ms == their_ms && theirs.interval_ms == timing.interval_ms;
    Window& window = ours.window_from(end_ms, fits ? theirs.end_ms : end_ms, timing.interval_ms);
    window.increase.add(rest.take(share_of(window.intervals, left)));
    if (end_ms == their_ms) window.values.add(theirs.values);
    left -= window.intervals;
  }
}

}  // namespace

bool Amount::add(const Amount& other) {
  value += other.value;
  return !other.histogram || add_buckets(histogram, *other.histogram);
}

Amount Amount::take(double share) {
  if (share >= 1) return std::exchange(*this, {});
  Amount part{.value = value * share};
  if (const double parts = value * parts_per_count; parts == std::floor(parts))
    part.value = std::min(value, std::round(parts * share) / parts_per_count);
  value -= part.value;
  if (histogram) part.histogram = std::make_unique<Buckets>(histogram->take(share));
  return part;
}

Amount Amount::since(const Amount& before) const {
  Amount rise = copy();
  rise.value -= before.value;
  if (histogram && before.histogram) *rise.histogram = histogram->since(*before.histogram);
  return rise;
}

void InputValues::add(double value) {
  min = count == 0 ? value : std::min(min, value);
  max = count == 0 ? value : std::max(max, value);
  sum += value;
  ++count;
}

void InputValues::add_histogram(const Buckets& other) { add_buckets(histogram, other); }

void InputValues::add(const InputValues& other) {
  if (other.count == 0) return;
  min = count == 0 ? other.min : std::min(min, other.min);
  max = count == 0 ? other.max : std::max(max, other.max);
  sum += other.sum;
  count += other.count;
  if (other.histogram) add_histogram(*other.histogram);
}

InputValues InputValues::copy() const {
  return {count, sum, min, max, all, histogram ? std::make_unique<Buckets>(*histogram) : nullptr};
}

Counted Progress::spread(Amount increase, Span span, const Timing& timing) {
  Counted counted = Counted::yes;
  const int64_t closed_ms = std::max(this->closed_ms(), span.closed_ms);
  int64_t from_ms = std::max(span.from_ms, span.counted_ms);
  begin_at(std::max(from_ms, closed_ms));
  if (from_ms >= span.to_ms) return counted;
  newest_ms = std::max(newest_ms, span.to_ms);
  if (from_ms > span.from_ms)
    increase.take(share_of(from_ms - span.from_ms, span.to_ms - span.from_ms));
  if (from_ms < closed_ms) {
    const int64_t missed_ms = std::min(span.to_ms, closed_ms) - from_ms;
    Amount missed = increase.take(share_of(missed_ms, span.to_ms - from_ms));
    const int64_t age_ms = std::min(closed_ms - from_ms, late_max_ms);
    if (!missed.take(share_of(closed_ms - age_ms - from_ms, missed_ms)).is_zero())
      counted = Counted::late;
    if (!missed.is_zero() && !late.add(missed)) return Counted::invalid;
    // An empty bucket catches up over the same time as the other buckets of its histogram.
    late_until_ms =
        std::max(late_until_ms, closed_ms + catch_up_factor * std::max(age_ms, timing.interval_ms));
    if (span.to_ms <= closed_ms) return counted;
    from_ms = closed_ms;
  }
  if (const int64_t reach_ms = timing.reach_ms(span.step_ms); span.to_ms - from_ms > reach_ms)
    skip_until(std::clamp(span.arrived_ms, span.to_ms - future_max_ms, span.to_ms) - reach_ms);
  // An absurdly large increase goes into a single interval, so that it spoils only that one.
  if (increase.value > exact_count_max) from_ms = span.to_ms - 1;
  while (from_ms < span.to_ms) {
    const int64_t first_ms = timing.end_from(std::max(from_ms + 1, first_point_ms));
    // Only the intervals that lie wholly within the span have equal shares.
    const bool is_whole = first_ms - from_ms == timing.interval_ms;
    Window& window = window_from(first_ms, is_whole ? std::max(first_ms, span.to_ms) : first_ms,
                                 timing.interval_ms);
    const Amount part = increase.take(share_of(window.end_ms - from_ms, span.to_ms - from_ms));
    if (!window.increase.add(part)) counted = Counted::invalid;
    from_ms = window.end_ms;
  }
  return counted;
}

void Progress::trace_own(Amount before, Amount increase, Amount after, Span span,
                         const Timing& timing) {
  if (std::ssize(own_points) >= windows_max)
    own_points.erase(own_points.begin(), own_points.begin() + windows_max / 2);
  if (after.histogram && !before.histogram)
    before.histogram = std::make_unique<Buckets>(after.histogram->emptied());
  const bool is_reset =
      after.size() < before.size() || (before.size() > 0 && increase.size() == after.size());
  int64_t from_ms = std::max(span.from_ms, std::min(span.closed_ms, span.to_ms - 1));
  const bool is_first = own_points.empty() && !is_open;
  if (!own_points.empty() && own_points.back().is_provisional) own_points.pop_back();
  if (is_first || is_reset) own_points.push_back({from_ms, before.copy()});
  if (is_reset) before = {};
  const int64_t oldest_ms = std::max(from_ms, span.to_ms - timing.reach_ms(span.step_ms));
  const int64_t first_ms = timing.end_from(oldest_ms + 1);
  for (const int64_t end_ms : {first_ms, timing.end_until(span.to_ms - 1)}) {
    if (first_ms >= span.to_ms || end_ms <= from_ms) break;
    before.add(increase.take(share_of(end_ms - from_ms, span.to_ms - from_ms)));
    before.value = std::min(before.value, after.value);
    own_points.push_back(
        {end_ms, before.copy(), false, end_ms == first_ms ? Gap::empty : Gap::filled});
    from_ms = end_ms;
  }
  own_points.push_back(
      {span.to_ms, std::move(after), !is_reset && span.to_ms % timing.interval_ms != 0});
}

void Progress::pin_own_point(int64_t end_ms) {
  const auto next = std::ranges::lower_bound(own_points, end_ms, {}, &OwnPoint::time_ms);
  if (next == own_points.begin() || next == own_points.end() || next->time_ms == end_ms ||
      next->gap == Gap::empty)
    return;
  const OwnPoint& last = next[-1];
  Amount amount = last.amount.copy();
  amount.add(next->amount.since(last.amount)
                 .take(share_of(end_ms - last.time_ms, next->time_ms - last.time_ms)));
  amount.value = std::min(amount.value, next->amount.value);
  own_points.insert(next, {end_ms, std::move(amount), false, Gap::filled});
}

void Progress::refit(int64_t former_ms, int64_t until_ms, const Timing& timing) {
  separate_until(INT64_MAX);
  skip_until(former_until_ms);
  former_interval_ms = former_ms;
  former_until_ms = std::max(until_ms, newest_ms);
  const int64_t end_ms = timing.end_from(std::max(former_until_ms, next_ms()));
  while (!windows.empty() && windows.back().end_ms > end_ms) {
    const Amount increase = std::move(windows.back().increase);
    windows.pop_back();
    window_at(end_ms).increase.add(increase);
  }
}

Window& Progress::window_from(int64_t first_ms, int64_t last_ms, int64_t interval_ms) {
  const auto find = [&] {
    return std::ranges::lower_bound(windows, first_ms, {}, &Window::end_ms);
  };
  auto place = find();
  if (place != windows.end() && place->intervals > 1 && place->first_ms() <= first_ms) {
    cut_after(first_ms - 1);
    if (find()->end_ms > last_ms) cut_after(last_ms);
    place = find();
  }
  if (place != windows.end() && place->first_ms() == first_ms) return *place;
  if (place != windows.end()) last_ms = std::min(last_ms, place->first_ms() - 1);
  const int64_t intervals = std::min((last_ms - first_ms) / interval_ms + 1, windows_max / 2);
  make_room(*this, intervals);
  return *windows.insert(find(),
                         {first_ms + (intervals - 1) * interval_ms, intervals, interval_ms});
}

void Progress::cut_after(int64_t time_ms) {
  const auto later = std::ranges::upper_bound(windows, time_ms, {}, &Window::end_ms);
  if (later == windows.end() || later->first_ms() > time_ms) return;
  const int64_t intervals = (time_ms - later->first_ms()) / later->interval_ms + 1;
  Window earlier{.end_ms = later->first_ms() + (intervals - 1) * later->interval_ms,
                 .intervals = intervals,
                 .interval_ms = later->interval_ms,
                 .increase = later->increase.take(share_of(intervals, later->intervals)),
                 .values = later->values.copy()};
  later->intervals -= intervals;
  windows.insert(later, std::move(earlier));
}

void Progress::separate_until(int64_t time_ms) {
  size_t copied_buckets = 0;
  for (const Window& window : windows) copied_buckets += buckets_to_copy(window, time_ms);
  for (size_t i = 0; i < windows.size() && windows[i].first_ms() <= time_ms; ++i) {
    if (windows[i].intervals == 1) continue;
    const bool collapses = copied_buckets > copied_buckets_max;
    cut_after(collapses ? time_ms : windows[i].first_ms());
    if (!collapses) continue;
    windows[i].intervals = 1;
    skip_until(windows[i].end_ms);
  }
}

Amount Progress::take_until(int64_t time_ms) {
  cut_after(time_ms);
  Amount sum;
  auto window = windows.begin();
  for (; window != windows.end() && window->end_ms <= time_ms; ++window) sum.add(window->increase);
  windows.erase(windows.begin(), window);
  return sum;
}

Amount Progress::take_late(int64_t time_ms) {
  const int64_t last_ms = std::max({sent_ms, sent_ms == never ? began_ms : never, int64_t{0}});
  if (late.is_zero() || time_ms <= last_ms) return {};
  return late.take(share_of(time_ms - last_ms, late_until_ms - last_ms));
}

void join_totals(Progress& ours, const Progress& theirs, const Timing& timing) {
  if (std::exchange(ours.written_ms, theirs.written_ms) == theirs.written_ms) return;
  const bool have_both_sent = ours.sent_ms != never && theirs.sent_ms != never;
  ours.must_restart = ours.must_restart || theirs.must_restart ||
                      (have_both_sent && !continues(ours, theirs) && !continues(theirs, ours));
  if (have_both_sent && theirs.sent_ms <= ours.sent_ms) return;
  if (theirs.sent_ms != never) {
    // Our own windows are dropped, since they may overlap with the other node's and count twice.
    ours.windows.clear();
    ours.late = {};
    ours.sent = {};
    ours.sent.add(theirs.sent);
    ours.sent_ms = theirs.sent_ms;
    ours.before_stop_ms = theirs.before_stop_ms;
    ours.rate = theirs.rate;
    ours.zero_ms = theirs.zero_ms;
    ours.is_open = theirs.is_open;
    ours.is_own = theirs.is_own;
    ours.own_points.clear();
    ours.began_ms = never;
  }
  if (theirs.began_ms != never) ours.begin_at(theirs.began_ms);
  ours.skip_until(theirs.first_point_ms);
  ours.newest_ms = std::max(ours.newest_ms, theirs.newest_ms);
  ours.late.add(theirs.late);
  ours.late_until_ms = std::max(ours.late_until_ms, theirs.late_until_ms);
  size_t copied_buckets = 0;
  for (const Window& window : theirs.windows) join_window(ours, window, timing, copied_buckets);
}

}  // namespace alloy::prometheus::aggregate
