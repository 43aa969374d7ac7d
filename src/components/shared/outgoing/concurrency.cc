#include "components/shared/outgoing/concurrency.h"

#include <algorithm>
#include <utility>

namespace alloy::outgoing {
namespace {

constexpr size_t round_answers_min = 4;
// Requests that will be sent within this time are no backlog. Concurrency costs memory and CPU.
constexpr Duration backlog_time_min = 250ms;
// A higher limit must raise the rate by at least this share of the ideal gain.
constexpr double gain_share_min = 0.25;
// Without a backlog, the limit is halved if the load would fill at most this share of the half.
constexpr double load_max = 0.9;
// The number of rounds between trials doubles while the trials don't change the limit.
constexpr int rest_rounds_min = 2;
constexpr int rest_rounds_max = 32;

double seconds_in(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

double Concurrency::Round::rate() const {
  return static_cast<double>(under_way) / seconds_in(std::max<Duration>(time, 1us));
}

void Concurrency::set_range(ConcurrencyRange range) {
  ASSERT(1 <= range.usual && range.usual <= range.max);
  if (std::exchange(range_, range) != range) change_to(range.usual);
}

void Concurrency::delivered(const Attempt& attempt, SteadyTime now, uint64_t waiting) {
  const Duration time = now - attempt.begun_at;
  if (!answer_time_) answer_time_ = time;
  if (attempt.period != period_) return;
  if (warm_up_ > 0) {
    --warm_up_;
    return;
  }
  if (round_.answers++ == 0) round_.begun_at = attempt.begun_at;
  round_.under_way += attempt.under_way;
  round_.bytes += attempt.bytes;
  round_.time += time;
  if (round_.answers >= std::max(limit_, round_answers_min))
    end_round(std::exchange(round_, {}), now, waiting);
}

void Concurrency::end_round(const Round& round, SteadyTime now, uint64_t waiting) {
  const Duration before = *std::exchange(answer_time_, round.answer_time());
  const bool has_backlog =
      waiting > 0 && static_cast<double>(waiting) / round.rate() > seconds_in(backlog_time_min);
  if (!has_backlog) {
    trial_.reset();
    tries_more_ = true;
    rest_ = last_rest_ = 0;
    const double in_use = seconds_in(round.time);
    const double half = seconds_in(now - round.begun_at) * static_cast<double>(limit_) / 2;
    if (limit_ > range_->usual && in_use <= half * load_max)
      change_to(std::max(limit_ / 2, range_->usual));
    return;
  }
  const bool has_slowed = round.answer_time() > before * 3 / 2;
  if (has_slowed) last_rest_ = 0;
  if (trial_) return judge(round);
  if (has_slowed) {
    // Try a lower concurrency limit once a whole round of requests has measured the new rate.
    tries_more_ = false;
    rest_ = 0;
  } else if (rest_ > 0) {
    --rest_;
  } else {
    try_next(round);
  }
}

void Concurrency::judge(const Round& round) {
  const Trial now{limit_, round.rate()};
  const Trial before = *std::exchange(trial_, std::nullopt);
  const auto& [fewer, more] = tries_more_ ? std::pair(before, now) : std::pair(now, before);
  const double gain_max = static_cast<double>(more.limit) / static_cast<double>(fewer.limit) - 1;
  const bool is_more_better =
      more.limit <= range_->usual || more.rate >= fewer.rate * (1 + gain_max * gain_share_min);
  if (is_more_better == tries_more_) {
    last_rest_ = 0;
    return try_next(round);
  }
  change_to(before.limit);
  // If request ordering left the added concurrency unused, the test says nothing about later data.
  if (tries_more_ && round.under_way <= before.limit * round.answers) return;
  tries_more_ = !tries_more_ || limit_ <= range_->usual;
  rest();
}

void Concurrency::try_next(const Round& round) {
  const size_t fitting = bytes_max / std::max<size_t>(round.bytes / round.answers, 1);
  const size_t most = std::clamp(fitting, range_->usual, range_->max);
  if (limit_ > most) return change_to(most);
  const size_t next =
      tries_more_ ? std::min(2 * limit_, most) : std::max(limit_ / 2, range_->usual);
  if (next == limit_) {
    tries_more_ = !tries_more_;
    return rest();
  }
  const Trial before{limit_, round.rate()};
  change_to(next);
  trial_ = before;
}

void Concurrency::failed(const Attempt& attempt) {
  if (attempt.period != period_) return;
  // A failure while no higher limit is being tried means an outage, so the next try isn't delayed.
  const bool was_too_much = trial_ && tries_more_;
  if (!was_too_much) last_rest_ = 0;
  tries_more_ = true;
  change_to(std::max(limit_ / 2, range_->usual));
  if (was_too_much) rest();
}

void Concurrency::rest() {
  rest_ = last_rest_ = std::clamp(2 * last_rest_, rest_rounds_min, rest_rounds_max);
}

void Concurrency::change_to(size_t limit) {
  warm_up_ = limit > limit_ ? limit : 0;
  limit_ = limit;
  ++period_;
  round_ = {};
  trial_.reset();
  rest_ = 0;
}

}  // namespace alloy::outgoing
