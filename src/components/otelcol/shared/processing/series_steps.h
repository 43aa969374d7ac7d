// Processors that compare a point with its predecessor remember the last point of each series. If a
// batch is refused or fails later, the same points come again and must give the same results. So
// the changes to their series are rolled back.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/shared/processing/series_table.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

struct LastPoint {
  std::string encoded;   // Empty until the series has had a point.
  uint64_t time = 0;     // In Unix nanoseconds.
  uint64_t backlog = 0;  // Identifies the divided backlog of the point, or is 0.

  size_t bytes() const { return encoded.size(); }
};

// Tracks how batches change a table of series states. `State` must have the `time` of its last
// point. The table's lock guards this object too.
template <class State = LastPoint>
class SeriesSteps {
 public:
  struct Step {
    otlp::Digest key;
    uint64_t time = 0;
    State before;
    uint64_t late_points = 0;
    uint64_t point_time = 0;  // Only `on_step_back` uses this time.
  };
  using Steps = std::vector<Step>;
  struct Attempt {
    uint64_t number = 0;
    size_t content = 0;  // The batch's hash; 0 if it is never retried.
    size_t points = 0;
    std::shared_ptr<Steps> steps;

    // Each attempt counts as 100 extra points, so that the list of attempts stays short.
    size_t weight() const { return points + 100; }
  };

  // `on_step_back` is called for each update of a series that is undone.
  explicit SeriesSteps(std::function<void(const Step&)> on_step_back = nullptr)
      : on_step_back_(std::move(on_step_back)) {}

  // Replaces the batch's acknowledgement, and attributes the following series changes to the new
  // one.
  Attempt begin(otlp::Batch& batch, SeriesTable<State>& table, SteadyTime now) {
    Attempt attempt{++attempts_, 0, batch.items, steps_ = std::make_shared<Steps>()};
    if (!batch.delivery) return attempt;
    attempt.content = std::hash<std::string_view>()(batch.encoded) | 1U;
    const std::vector<Attempt> failed = failures_->take_from(attempt.content);
    for (const Attempt& each : std::views::reverse(failed)) take_back(*each.steps, table, now);
    batch.delivery = Delivery::watch(std::move(batch.delivery),
                                     [failures = failures_, attempt] { failures->add(attempt); });
    return attempt;
  }
  // Ends the attempt with the result of forwarding the batch, and returns that result.
  Result<> end(const Attempt& attempt, Result<> result, SeriesTable<State>& table, SteadyTime now) {
    steps_.reset();
    if (result) return result;
    const bool comes_in_halves = result.error().is_too_large() && !result.error().refused_items();
    if (attempt.content != 0 || comes_in_halves) take_back(*attempt.steps, table, now);
    return result;
  }

  // Replaces `last` by `next`. Returns the old state, which stays valid until the next step.
  const State& step(const otlp::Digest& key, State& last, State next, uint64_t point_time = 0) {
    const uint64_t time = next.time;
    const uint64_t late_points = late_points_of(next);
    return steps_
        ->emplace_back(key, time, std::exchange(last, std::move(next)), late_points, point_time)
        .before;
  }

 private:
  // Keeps the latest batches that failed after being accepted. Other outputs may have their points,
  // so their changes are only undone if they are retried. An acknowledgement may come on any
  // thread, also while the processor forwards a batch or after it has ended.
  class Failures {
   public:
    void add(const Attempt& attempt) {
      constexpr size_t points_max = 100'000;
      const MutexLock lock(mutex_);
      attempts_.insert(std::ranges::upper_bound(attempts_, attempt.number, {}, &Attempt::number),
                       attempt);
      // Failed attempts whose senders never retry would pile up, so the oldest are dropped.
      for (weight_ += attempt.weight(); weight_ > points_max && attempts_.size() > 1;) {
        weight_ -= attempts_.front().weight();
        attempts_.erase(attempts_.begin());
      }
    }
    // Returns the attempt whose batch has this content hash, and later ones, which may build on it.
    std::vector<Attempt> take_from(size_t content) {
      const MutexLock lock(mutex_);
      const auto first = std::ranges::find(attempts_, content, &Attempt::content);
      std::vector<Attempt> found(first, attempts_.end());
      if (first == attempts_.end()) return found;
      weight_ -= first->weight();
      attempts_.erase(first);
      return found;
    }

   private:
    Mutex mutex_;
    std::vector<Attempt> attempts_ GUARDED_BY(mutex_);
    size_t weight_ GUARDED_BY(mutex_) = 0;
  };

  // Late points are counted, since they change a series' state without changing its time.
  static uint64_t late_points_of(const State& state) {
    if constexpr (requires { state.late_points; }) return state.late_points;
    return 0;
  }

  // Undoes a batch's changes to the table, except in series that later batches have changed.
  void take_back(Steps& steps, SeriesTable<State>& table, SteadyTime now) const {
    for (Step& step : std::views::reverse(steps)) {
      State* const last = table.find(step.key, now);
      if (last == nullptr || last->time != step.time || late_points_of(*last) != step.late_points)
        continue;
      *last = std::move(step.before);
      if (on_step_back_) on_step_back_(step);
    }
    steps.clear();
  }

  const std::function<void(const Step&)> on_step_back_;
  const std::shared_ptr<Failures> failures_ = std::make_shared<Failures>();
  std::shared_ptr<Steps> steps_;
  uint64_t attempts_ = 0;
};

}  // namespace alloy::otelcol
