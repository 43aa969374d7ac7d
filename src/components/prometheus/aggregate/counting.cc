// Counts a sample into the intervals between its timestamp and that of the sample before it.
#include <algorithm>
#include <cmath>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {
namespace {

// A sender may mark a counter's start with an ordinary zero sample. That zero arrives together with
// the next sample, however much older it is.
bool looks_like_start(const Reading& last, const Buckets* histogram, const Reading& sample) {
  constexpr int64_t tolerance_ms = 2000;
  const int64_t waited_ms = (int64_t{sample.arrived_s} - last.arrived_s) * 1000;
  return last.is_first && last.value == 0 && (histogram == nullptr || histogram->count == 0) &&
         sample.time_ms - last.time_ms > waited_ms + tolerance_ms;
}

// A sender's clock may be constantly ahead, but a sudden leap would make correct samples late. So a
// leap is only accepted if no correct sample follows in time.
bool leaps_ahead(const Reading& last, const Reading& sample, const Timing& timing) {
  const auto lead_ms = [](const Reading& one) {
    return one.time_ms - (one.arrived_s + 1LL) * 1000;
  };
  const int64_t waited_ms = (int64_t{sample.arrived_s} - last.arrived_s) * 1000;
  return last.time_ms != never && !last.is_start && !sample.is_start &&
         waited_ms < last.step_ms + timing.delay_max_ms &&
         lead_ms(sample) - std::max(lead_ms(last), 0LL) > timing.delay_max_ms + 1000;
}

// Two nodes may scrape a target for a moment, as after a pause. The scrape that has begun later may
// then have been answered first, and a reset would add the whole value of the counter.
bool is_overtaken_scrape(const Reading& last, double former, const Reading& sample,
                         double present) {
  return sample.is_scraped && last.is_scraped && last.time_ms != never && present < former &&
         present >= former / 2 &&
         sample.time_ms - last.time_ms < std::min<int64_t>(sample.step_ms, last.step_ms) * 9 / 10;
}

// Tells whether a gauge's last value was dated ahead of the sample, to when it switches aggregates.
bool precedes_move(const Reading& sample, const Reading& last, const Timing& timing) {
  const int64_t move_ms = last.time_ms + (last.has_ended ? 1 : 0);
  const uint32_t known_s = last.has_ended ? sample.arrived_s + 1 : last.arrived_s;
  return !sample.is_first && sample.time_ms <= last.time_ms && move_ms > int64_t{known_s} * 1000 &&
         move_ms % timing.interval_ms == 0;
}

// Scrapes state their interval. Otherwise it is learned from gaps, and one outage only doubles it.
uint32_t step_after(const Reading& last, const Reading& sample, const Group& group) {
  if (sample.step_ms != 0 || last.time_ms == never) return sample.step_ms;
  const int64_t gap_ms = sample.time_ms - last.time_ms;
  if (gap_ms > learned_step_max_ms || sample.is_first || last.is_start) return last.step_ms;
  // An upstream aggregate sends extra points within its intervals when gauges leave it.
  if (group.is_chained_gauge() && gap_ms < last.step_ms && sample.time_ms % gap_ms != 0)
    return last.step_ms;
  const int64_t limit_ms = last.step_ms == 0 || last.is_first ? gap_ms : 2 * int64_t{last.step_ms};
  return static_cast<uint32_t>(std::min(gap_ms, limit_ms));
}

}  // namespace

Counted Table::count(InputNumber number, const Reading& sample, const Buckets* histogram,
                     Replica replica) {
  if (sample.time_ms < 0 || sample.time_ms > time_max_ms) return Counted::invalid;
  if (replica != 0 && was_delivered(number, sample)) return Counted::duplicate;
  if (gathering_.id_of(number) == 0) return count_now(number, sample, histogram, replica);
  // A sender's shards are rerouted at different samples, but all buckets must skip the same period.
  if (sample.is_first && sample.is_start && std::isnan(sample.value)) {
    for (const InputNumber part : gathering_.parts_with(number))
      count_now(part, sample, nullptr, 0);
    return Counted::yes;
  }
  // A histogram part that comes alone must not influence the choice of the replica.
  const bool leaves_pair =
      sample.is_start && std::isnan(sample.value) && group_of(number).has_replicas;
  if (leaves_pair || histogram != nullptr || sample.step_ms != 0 || !group_of(number).is_total()) {
    gathering_.remove(number);
  } else if (sample.time_ms > inputs_[number].reading.time_ms) {
    const bool is_held =
        gathering_.hold(number, sample, replica, timing_, group_of(number).parts_min);
    count_released();
    if (is_held) return Counted::yes;
    if (std::isnan(sample.value)) replica = 0;
  } else if (replica != 0) {
    return Counted::duplicate;
  }
  return count_now(number, sample, histogram, replica);
}

// The backlog of a replica brings series that have ended and been forgotten since. They look new,
// but the other replica has delivered them.
bool Table::was_delivered(InputNumber number, const Reading& sample) {
  return inputs_[number].reading.time_ms == never && !delivered_.empty() &&
         sample.time_ms <=
             delivered_[group_of(number).head.owner_key % delivered_.size()].delivered_ms;
}

void Table::count_released() {
  for (const auto& [input, replica, sample] : gathering_.released()) {
    if (const Counted counted = count_now(input, sample, nullptr, replica); counted != Counted::yes)
      ++outcomes_[counted];
  }
  gathering_.released() = std::vector<Gathering::Released>();
}

void Table::finish_gathering(const OwnerTest& is_chosen) {
  gathering_.hurry([&](InputNumber part) { return is_chosen(group_of(part).head.owner_key); });
  count_released();
}

// A scrape that misses a series sends a staleness marker. A gap without one is a scraper outage,
// and is filled, unless the series may have been sent raw meanwhile: by a member with other rules,
// or by the previous process.
bool Table::was_sent_otherwise(InputNumber number, const Reading& sample) {
  const Reading& last = inputs_[number].reading;
  if (last.has_ended && last.arrived_s == 0) return sample.time_ms > last.time_ms;
  // The scrape interval may have been longer until now.
  const int64_t step_ms = std::max<int64_t>(sample.step_ms, last.is_scraped ? last.step_ms : 0);
  if (sample.step_ms == 0 || last.time_ms > sample.time_ms - step_ms * 3 / 2 || last.is_start ||
      !group_of(number).is_total())
    return false;
  // An ended series that is back right at the start was probably routed elsewhere, not failing.
  if (last.has_ended && sample.time_ms > owned_since_ms_ + step_ms + timing_.delay_max_ms)
    return false;
  if (!last.has_ended && group_of(number).head.is_shared &&
      std::max(last.time_ms, int64_t{0}) < mixed_ms_)
    return true;
  return placed_ms_ == 0 &&
         owned_since_ms_ - int64_t{last.arrived_s} * 1000 > step_ms + timing_.delay_max_ms;
}

// Tells whether the total has been sent before, and all its series have missed a sample since.
bool Table::is_silent(InputNumber number, const Reading& sample) {
  const Group& group = group_of(number);
  const Progress& progress = group.progress;
  const int64_t step_ms = std::max(
      {group.step_ms, uint32_t{sample.step_ms}, uint32_t{inputs_[number].reading.step_ms}});
  return progress.sent_ms != never &&
         sample.time_ms - step_ms * 3 / 2 > std::max(progress.newest_ms, progress.sent_ms);
}

// Restarts a total whose series have all missed a sample: another writer may have begun it at zero,
// so the old total would look like a huge increase. A reset changes no rate.
void Table::restart_if_silent(InputNumber number, const Reading& sample) {
  if (is_silent(number, sample)) group_of(number).progress.must_restart = true;
}

// Tells whether a pushed sample is late soon after a reload or a start, when its result may not
// know all of its senders yet. Samples that have only waited for a new owner don't count as late.
bool Table::is_backlog_after_change(const Reading& sample) const {
  const int64_t arrived_ms = int64_t{sample.arrived_s} * 1000;
  return !sample.is_scraped && !sample.is_first &&
         arrived_ms - sample.time_ms > timing_.delay_max_ms &&
         arrived_ms < std::max(reloaded_ms_, owned_since_ms_) + timing_.stale_after_ms &&
         sample.time_ms > std::max(placed_ms_, first_time_ms_);
}

Counted Table::count_now(InputNumber number, const Reading& sample, const Buckets* histogram,
                         Replica replica) {
  Reading& last = inputs_[number].reading;
  // Increases from the time in which the series was routed elsewhere must not count again.
  if (was_sent_otherwise(number, sample)) {
    // A series that bypassed this component may have gone to another aggregator, even in a cluster.
    const bool was_led_past = std::exchange(last, {}).has_ended;
    was_led_past ? restart_if_silent(number, sample) : restart_if_moved(number, sample);
  }
  if (leaps_ahead(last, sample, timing_)) return Counted::invalid;
  if (is_backlog_after_change(sample)) group_of(number).has_had_backlog = true;
  Group& group = group_of(number);
  const bool is_before_move = !group.is_total() && precedes_move(sample, last, timing_);
  if (replica == 0)
    return is_before_move ? count_before_move(number, sample, histogram)
                          : count_chosen(number, sample, histogram);

  if (number >= choices_.size()) choices_.resize(inputs_.size());
  // One HA replica alone can neither end a series nor return it to the aggregate that it has left.
  if (is_before_move && (!last.has_ended || choices_[number].has_ended_before_move())) {
    return choices_[number].counts_before_move(replica, sample)
               ? count_before_move(number, sample, histogram)
               : Counted::duplicate;
  }
  group.has_replicas = true;
  const bool ends_gauge = std::isnan(sample.value) && !group.is_total();
  const int64_t end_ms = ends_gauge ? choices_[number].note_marker(sample.time_ms, last) : never;
  const auto verdict = choices_[number].judge(replica, sample, last, timing_);
  if (verdict == ReplicaChoice::Verdict::duplicate) return Counted::duplicate;
  // A gauge begins with the first replica that has it, so the gauge that it replaces must end then.
  if (ends_gauge) return count_end(number, {.time_ms = end_ms});
  if (verdict == ReplicaChoice::Verdict::counts) return count_chosen(number, sample, histogram);
  // The new sender may lag a little behind the former one, which is no reset.
  const Buckets* const before = histogram_of(number);
  const double former = before != nullptr ? before->count : last.value;
  const double present = histogram != nullptr ? histogram->count : sample.value;
  if (group.is_total() && present < former && present >= former / 2) {
    last.value = sample.value;
    keep_histogram(number, histogram);
  }
  // A short gap between the samples of two replicas must not be learned as the sample interval.
  Reading first = sample;
  if (first.step_ms == 0 && sample.time_ms < last.time_ms + last.step_ms)
    first.step_ms = last.step_ms;
  return count_chosen(number, first, histogram);
}

Counted Table::count_chosen(InputNumber number, const Reading& sample, const Buckets* histogram) {
  Reading& last = inputs_[number].reading;
  // A sender may repeat a batch, and a target may repeat a sample with its own timestamp.
  if (sample.time_ms <= last.time_ms)
    return sample.time_ms == last.time_ms || sample.is_first ? Counted::yes : Counted::late;
  if (sample.is_start && !sample.is_moved() && !std::isnan(sample.value) && last.time_ms != never)
    return Counted::yes;
  note_return(number, sample);
  if (std::isnan(sample.value)) return count_end(number, sample);

  Group& group = group_of(number);
  if (histogram != nullptr) group.take_form_of(*histogram);
  const bool is_total = group.is_total();
  if (is_total && std::isinf(sample.value)) return Counted::invalid;
  const Buckets* const before = histogram != nullptr ? histogram_of(number) : nullptr;
  if (is_total &&
      (before != nullptr ? is_overtaken_scrape(last, before->count, sample, histogram->count)
                         : is_overtaken_scrape(last, last.value, sample, sample.value)))
    return Counted::duplicate;
  if (last.is_first && is_total && looks_like_start(last, histogram_of(number), sample))
    last.is_start = true;

  if (sample.is_scraped && last.is_scraped && sample.step_ms > last.step_ms)
    note_longer_step(last, sample);

  Reading next = sample;
  next.step_ms = step_after(last, sample, group) & Reading::step_max_ms;
  next.is_first = last.time_ms == never || last.is_start;
  next.is_start = sample.is_first;
  // The first sample of an upstream result doesn't tell its interval, so the longest is assumed.
  const int64_t turn_ms = sample.is_scraped ? next.step_ms : timing_.stale_after_ms;
  const bool is_rolled_out = is_regular(next, group) && !group.has_lost_owner &&
                             may_have_moved(group, sample.time_ms - turn_ms);
  // Points before `first_time_ms_` are skipped, because a previous process may have sent them. In a
  // rollout, a sum that wasn't handed over is new, and its gauges have already left the old sum.
  if (sample.time_ms < first_time_of(group.progress) && group.progress.sent_ms == never &&
      (is_total || !is_rolled_out))
    group.progress.skip_until(first_time_ms_);
  Counted counted = Counted::yes;
  if (last.time_ms != never) {
    if (is_total) counted = count_increase(number, next, histogram);
    if (!last.is_start && !last.has_ended) count_value(number, next);
  }
  // Samples that waited for a new owner lack the failed node's targets. Gauges that move here from
  // another aggregate have all been scraped, whatever their interval, and have left that aggregate,
  // so the point at their time is always needed.
  int64_t began_ms =
      sample.is_moved() ? std::clamp(placed_ms_, sample.time_ms - timing_.lifetime_ms(next.step_ms),
                                     sample.time_ms - next.step_ms)
                        : std::max(sample.time_ms, placed_ms_);
  // During a rollout of new rules, the output point is needed too: other targets still count in
  // their old aggregates.
  if (is_rolled_out) began_ms = std::min(began_ms, sample.time_ms - turn_ms);
  if (is_singleton_ && sample.is_scraped && !is_total && !group.has_state) note_new_sum(sample);
  if (!is_total && !next.is_start) group.progress.begin_at(began_ms);
  if (LostMarkers& lost = group.lost_markers;
      !is_total && !sample.is_scraped && lost.adopted_s != 0 && lost.resumed_s == 0) {
    lost.resumed_s = sample.arrived_s;
    lost.resumed_ms = sample.time_ms;
  }
  keep_histogram(number, histogram);
  last = next;
  group.has_state = true;
  return counted;
}

// Notes when the first input of an aggregated series is back after an outage, so the others are
// awaited. After a rule is edited, a sender only brings a staleness marker to its former result.
void Table::note_return(InputNumber number, const Reading& sample) {
  const Reading& last = inputs_[number].reading;
  Group& group = group_of(number);
  const bool is_marker = std::isnan(sample.value);
  if (is_marker && (!sample.is_start || last.is_scraped)) return;
  const uint32_t heard_s =
      std::max(std::exchange(group.arrived_s, sample.arrived_s), last.arrived_s);
  const bool senders_return =
      !sample.is_scraped && last.time_ms != never &&
      (int64_t{sample.arrived_s} - heard_s) * 1000 > group.step_of(last) + timing_.delay_max_ms;
  if (senders_return ||
      (!is_marker && group.is_total() && last.has_ended && is_silent(number, sample))) {
    group.returned_s = sample.arrived_s;
    group.outage_ms = group.progress.newest_ms;
  }
}

void Table::note_new_sum(const Reading& sample) {
  if (first_sum_ms_ < first_time_ms_) first_sum_ms_ = sample.time_ms;
  if (sample.time_ms < first_sum_ms_ + sample.step_ms) common_begin_ms_ = sample.time_ms;
}

// A gauge dated ahead to switch aggregates keeps that timestamp, and takes newer values until then.
Counted Table::count_before_move(InputNumber number, const Reading& sample,
                                 const Buckets* histogram) {
  Reading& last = inputs_[number].reading;
  if (std::isnan(sample.value)) return count_end(number, {.time_ms = last.time_ms});
  if (last.has_ended) ++last.time_ms;
  last.is_start = last.is_start && !last.has_ended;
  last.has_ended = false;
  last.value = sample.value;
  last.arrived_s = sample.arrived_s;
  keep_histogram(number, histogram);
  return Counted::yes;
}

// The value and its time stay, so a counter that returns after a failed scrape loses nothing.
Counted Table::count_end(InputNumber number, const Reading& marker) {
  Reading& last = inputs_[number].reading;
  if (last.time_ms == never) {
    last.arrived_s = 0;  // A series that never had a value is forgotten at the next chance.
  } else if (!last.has_ended) {
    Group& group = group_of(number);
    add_last_value(number, 0, marker.time_ms);
    group.ended_ms = std::max(group.ended_ms, marker.time_ms);
    last.has_ended = true;
    // The last sample's time moves up to the staleness marker, so that an older sample can't be
    // counted again.
    if (!group.is_total()) last.time_ms = marker.time_ms - 1;
    if (!group.is_total() && marker.has_ended) last.is_start = true;
  }
  if (marker.is_start && group_of(number).is_total()) last.arrived_s = 0;
  return Counted::yes;
}

// Each scrape yields a sample or a staleness marker, so a gauge with neither was routed elsewhere.
// It ends at its due time, or at our start after a restart. A pushed gauge may just be rare.
void Table::end_gauge_if_overdue(InputNumber number, uint32_t now_s) {
  const Reading& last = inputs_[number].reading;
  const Group& group = group_of(number);
  if (last.has_ended || !group.is_here || group.is_total()) return;
  if (!is_regular(last, group) &&
      (last.step_ms == 0 || !(may_go_raw(group) || group.lost_markers.may_concern(last))))
    return;
  const int64_t step_ms = expected_step(last, group);
  // Arrivals are only known to the second.
  const int64_t delay_ms = std::max<int64_t>(timing_.delay_max_ms, 2000);
  const int64_t missed_ms =
      is_regular(last, group) ? int64_t{last.arrived_s} * 1000 : group.lost_markers.resumed_ms;
  if (!is_overdue(last, group, step_ms, delay_ms, now_s)) return;
  if (may_go_raw(group)) return end_at_next_scrape(number, INT64_MAX);
  // A moved target keeps its scrape schedule, however long its last sample has waited.
  const int64_t scraped_ms = std::min(last.time_ms, (last.arrived_s + int64_t{1}) * 1000);
  count_end(number, {.time_ms = is_regular(last, group) && may_have_moved(group, scraped_ms)
                                    ? scraped_ms + step_ms
                                    : std::max(last.time_ms + step_ms, missed_ms)});
}

Counted Table::count_increase(InputNumber number, const Reading& sample, const Buckets* histogram) {
  const Reading& last = inputs_[number].reading;
  Progress::Span span{.from_ms = last.time_ms,
                      .to_ms = sample.time_ms,
                      .step_ms = sample.step_ms,
                      .arrived_ms = int64_t{sample.arrived_s} * 1000};
  if (last.is_start) {
    // An upstream aggregation sends its initial zero late, so it may predate this node's ownership.
    const int64_t since_ms = group_of(number).head.has_results ? first_time_ms_ : owned_since_ms_;
    // The lifetime count of an old series is no new increase, and the last process may have counted
    // it.
    if (sample.time_ms - last.time_ms > timing_.stale_after_ms ||
        last.time_ms < since_ms - timing_.delay_max_ms)
      return Counted::yes;
    // A series whose first sample is overdue may have been counted under other labels.
    const int64_t step_ms = group_of(number).step_ms;
    const int64_t turn_ms = std::max({step_ms, int64_t{sample.step_ms}, timing_.interval_ms});
    if (last.is_first && step_ms != 0 && sample.time_ms - last.time_ms > turn_ms * 3 / 2)
      return Counted::yes;
    // A counter that was missing from some scrapes looks new, although it wasn't reset.
    if (const uint64_t id = inputs_[number].id; sample.step_ms != 0 && !forgotten_.empty()) {
      const Forgotten& known = forgotten_[id % forgotten_.size()];
      if (known.id == id && known.value <= sample.value) return Counted::yes;
    }
    span.closed_ms = std::max(since_ms, first_time_ms_);
  } else if (span.from_ms < first_time_ms_) {
    const Progress& progress = group_of(number).progress;
    const int64_t first_ms = first_time_of(progress);
    if (span.from_ms < first_ms && (progress.sent_ms == never || progress.zero_ms >= first_ms))
      span.counted_ms = first_ms;
  }
  const Buckets* before = histogram_of(number);
  Amount increase;
  if (histogram != nullptr) {
    // The float zero that stands for a start time is a baseline for histograms too.
    if (before == nullptr && last.value != 0) return Counted::yes;
    increase.histogram =
        std::make_unique<Buckets>(before != nullptr ? histogram->since(*before) : *histogram);
    if (before != nullptr && histogram->count < before->count) ++group_of(number).resets;
    // An infinite or NaN sum would stay in the total for ever.
    if (!std::isfinite(increase.histogram->sum)) increase.histogram->sum = 0;
  } else if (before == nullptr) {
    const bool is_reset = sample.value < last.value;
    if (is_reset) ++group_of(number).resets;
    increase.value = std::max(is_reset ? sample.value : sample.value - last.value, 0.0);
    if (std::isinf(increase.value)) return Counted::invalid;
  }
  if (Group& group = group_of(number); group.has_own_values())
    group.progress.trace_own(Amount::of(last.value, before), increase.copy(),
                             Amount::of(sample.value, histogram), span, timing_);
  // The `_sum` of negative observations falls, which a total can't show.
  if (before == nullptr && sample.value < std::min(last.value, 0.0)) {
    group_of(number).progress.spread({}, span, timing_);
    return Counted::invalid;
  }
  // A previous owner may have counted the samples since we took over, but not those of a backlog.
  const bool is_lost =
      span.to_ms < std::min(span.counted_ms, owned_since_ms_) && !increase.is_zero();
  const Counted counted = group_of(number).progress.spread(std::move(increase), span, timing_);
  return is_lost ? Counted::late : counted;
}

void Table::count_value(InputNumber number, const Reading& sample) {
  Reading& last = inputs_[number].reading;
  Group& group = group_of(number);
  group.rises += sample.value > last.value ? 1 : 0;
  group.falls += sample.value < last.value ? 1 : 0;
  // After a long silence of all inputs, the first sum must wait until each of them is back.
  const int64_t reach_ms = timing_.reach_ms(sample.step_ms);
  const int64_t time_ms = std::min(sample.time_ms, (int64_t{sample.arrived_s} + 1) * 1000);
  if (!group.is_total() && time_ms - last.time_ms > reach_ms &&
      group.progress.sent_ms < time_ms - reach_ms / 2)
    group.progress.skip_until(time_ms);
  // An interval inferred from the gaps between samples would include this gap, so it isn't used.
  const int64_t step_ms = last.is_scraped ? sample.step_ms : expected_step(last, group);
  const bool was_away =
      is_regular(last, group) && may_have_moved(group, last.time_ms) &&
      sample.time_ms - last.time_ms > std::max<int64_t>(last.step_ms, step_ms) * 3 / 2;
  last.step_ms = sample.step_ms;
  add_last_value(number, 0, was_away ? last.time_ms + step_ms : sample.time_ms);
}

void Table::add_last_value(InputNumber number, int64_t from_ms, int64_t until_ms) {
  const Reading& last = inputs_[number].reading;
  Group& group = group_of(number);
  if (group.is_total() && !(group.rule && group.rule->has_statistics())) return;
  Progress& progress = group.progress;
  until_ms = std::min(until_ms, last.time_ms + timing_.lifetime_ms(last.step_ms) + 1);
  from_ms = std::max(
      {from_ms, last.time_ms, progress.next_ms(), until_ms - timing_.reach_ms(last.step_ms) - 1});
  for (int64_t end_ms = timing_.end_from(from_ms); end_ms < until_ms;) {
    Window& window = progress.window_from(end_ms, until_ms - 1, timing_.interval_ms);
    add_value(number, window.values);
    end_ms = window.end_ms + timing_.interval_ms;
  }
}

void Table::add_value(InputNumber number, InputValues& values) {
  const Group& group = group_of(number);
  const Buckets* histogram = histogram_of(number);
  const double value = histogram != nullptr ? histogram->count : inputs_[number].reading.value;
  values.add(value);
  if (group.rule && group.rule->has_quantiles()) values.all.push_back(value);
  if (histogram != nullptr && histogram->is_gauge) values.add_histogram(*histogram);
}

void Table::keep_histogram(InputNumber number, const Buckets* histogram) {
  const Buckets* const former = histogram_of(number);
  if (former != nullptr) buckets_count_ -= former->size();
  if (histogram != nullptr) {
    buckets_count_ += histogram->size();
    histograms_[number] = *histogram;
  } else if (former != nullptr) {
    histograms_.erase(number);
  }
}

// An input's buckets are saved once. A result has them in its total, its windows and its points.
size_t Table::bucket_bytes() const {
  if (histograms_.empty()) return 0;
  const size_t results = std::min(histograms_.size(), groups_count());
  return buckets_count_ * 10 + buckets_count_ / histograms_.size() * results * 64;
}

const Buckets* Table::histogram_of(InputNumber number) const {
  if (histograms_.empty()) return nullptr;
  const auto found = histograms_.find(number);
  return found == histograms_.end() ? nullptr : &found->second;
}

}  // namespace alloy::prometheus::aggregate
