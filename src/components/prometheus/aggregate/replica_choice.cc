#include "components/prometheus/aggregate/replica_choice.h"

#include <cmath>

namespace alloy::prometheus::aggregate {

ReplicaChoice::Verdict ReplicaChoice::judge(Replica sender, const Reading& sample,
                                            const Reading& last, const Timing& timing) {
  const bool is_other = sender != chosen_;
  const bool is_marker = std::isnan(sample.value);
  const int64_t due_ms =
      last.step_ms != 0 ? int64_t{last.step_ms} * 11 / 10 : timing.delay_max_ms / 2;
  if (is_other && !sample.is_first) other_ms_ = is_marker ? never : sample.time_ms;
  if (sample.time_ms <= std::max(last.time_ms, ended_ms_)) return Verdict::duplicate;
  if (!is_other) {
    // One sender's failed scrape doesn't end the series.
    has_resigned_ = is_marker && other_ms_ > sample.time_ms - 2 * due_ms - timing.delay_max_ms;
    if (is_marker && !has_resigned_) ended_ms_ = sample.time_ms;
    return has_resigned_ ? Verdict::duplicate : Verdict::counts;
  }
  const bool is_vacant = !is_made() || has_resigned_ || last.time_ms == never || last.has_ended ||
                         (!is_marker && sample.time_ms - last.time_ms > due_ms);
  // All series prefer the same sender, so that the buckets of a histogram fit together.
  const bool is_preferred = !is_marker && sender < chosen_ && last.step_ms != 0;
  if (!is_vacant && !is_preferred) return Verdict::duplicate;
  *this = {};
  chosen_ = sender;
  if (!is_vacant) other_ms_ = last.time_ms;
  if (is_marker) ended_ms_ = sample.time_ms;
  return Verdict::takes_over;
}

bool ReplicaChoice::counts_before_move(Replica sender, const Reading& sample) {
  const bool is_marker = std::isnan(sample.value);
  if (!is_made()) chosen_ = sender;
  if (sender == chosen_) {
    has_resigned_ = is_marker;
  } else {
    other_ms_ = is_marker ? never : sample.time_ms;
  }
  has_ended_before_move_ = has_resigned_ && other_ms_ == never;
  return !is_marker || has_ended_before_move_;
}

}  // namespace alloy::prometheus::aggregate
