// Ends the places that series had by the rules before a reload or a restart.
#include <algorithm>

#include "base/contains.h"
#include "components/prometheus/aggregate/aggregator.h"
#include "components/prometheus/remote_write/series_tracker.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate {

// A series that hasn't left its place of an earlier change is still there. If it passes, it may be
// in its next result too.
void Aggregator::retire_places() {
  former_places_.resize(std::max(former_places_.size(), places_.size()));
  for (size_t slot = 0; slot < places_.size(); ++slot) {
    Place& former = former_places_[slot];
    const bool is_unended = former.generation == places_[slot].generation;
    if (places_[slot].generation == 0 || (is_unended && !former.is_passed)) continue;
    former = places_[slot];
    if (!is_unended) continue;
    former.is_passed = 1;
    former.is_matched = 0;  // This tells it from a series whose rule has kept its input.
  }
  places_.clear();
}

// The disk doesn't have the former rules, but a result's labels say which ones its rule kept. A
// result with a prefix isn't found, and no query adds it to the series either.
void Aggregator::find_stored_place(const Series& series) {
  const auto shapes = stored_shapes_.find(value_of(labels_, metric_name_label));
  if (shapes == stored_shapes_.end()) return;
  former_places_.resize(std::max<size_t>(former_places_.size(), store_.slots()));
  if (former_places_[series.slot()].generation == series.generation()) return;
  std::vector<Label> own = labels_;
  std::erase_if(own, [name = std::string_view(replica_label_)](const Label& label) {
    return label.name == name;
  });
  InputNumber newest = 0;
  for (const std::vector<std::string>& names : shapes->second) {
    result_.reset(own);
    result_.erase_if([&](const Label& label) { return !contains(names, label.name); });
    const InputNumber input = table_.find_input(stable_hash(own, stable_hash(result_.labels())));
    if (table_.input(input).reading.time_ms > table_.input(newest).reading.time_ms) newest = input;
  }
  if (newest == 0 || table_.input(newest).slot != Input::no_slot) return;
  table_.input(newest).slot = series.slot();
  former_places_[series.slot()] = {
      .generation = series.generation(), .input = newest & ((1U << 30) - 1), .is_matched = 1};
}

// The former place ends at the time at which the new one begins, so no sum has the series twice.
// Returns that time.
int64_t Aggregator::end_former_place(const Series& series, int64_t time_ms, Passed& passed) {
  if (former_places_.empty()) return time_ms;
  const Place place = find(series);
  if (series.slot() >= former_places_.size()) return time_ms;
  const Place former = std::exchange(former_places_[series.slot()], {});
  if (former.generation != series.generation()) return time_ms;
  const auto is_own_result = [&](Place one) {
    mutex_.assume_held();
    return one.input != 0 && table_.group_of(one.input).result.get() == &series;
  };
  // The result's first sample may have the same time.
  if (former.is_passed && !place.is_passed)
    passed.samples.push_back({&series, time_ms - (is_own_result(place) ? 1 : 0), stale_marker()});
  // Right after its own total, the value of a counter would be a spike.
  if (!place.is_matched &&
      (former.is_muted() || (is_own_result(former) && table_.group_of(former.input).is_total()))) {
    places_[series.slot()].is_passed = 0;
    muted_.push_back(store_.share(series));
  }
  if (former.input == 0 || former.input == place.input) return time_ms;
  // All gauges move at one time, when each has had its turn, so that no point has only some.
  const Timing& timing = table_.timing();
  const int64_t own_ms = std::max<int64_t>(current_batch_facts().scrape_interval / 1ms,
                                           table_.input(former.input).reading.step_ms);
  // Its last value mustn't expire while it waits for a much slower series.
  const int64_t step_ms =
      std::max(own_ms, std::min<int64_t>(table_.group_of(former.input).step_ms,
                                         timing.stale_after_ms - timing.interval_ms - own_ms));
  const int64_t move_ms = timing.end_from(rules_changed_ms_ + step_ms + 1);
  if (place.input != 0 && step_ms != 0 && move_ms < now_ms_ + future_max_ms &&
      !table_.group_of(former.input).is_total() && !table_.group_of(place.input).is_total())
    time_ms = std::max(time_ms, move_ms);
  if (table_.input(former.input).slot == series.slot()) end_input(former.input, time_ms);
  return time_ms;
}

// A result only has points at the ends of intervals. So a scraped gauge switches between passing
// and a result at such an end, and a sum over both has it once at each moment. Returns `never` for
// all other samples.
int64_t Aggregator::time_of_switch(const Sample& sample) {
  const Series& series = *sample.series;
  const BatchFacts& facts = current_batch_facts();
  const Place place = find(series);
  if (series.slot() >= former_places_.size() || facts.reports.empty() ||
      facts.reports.front().timestamp_ms != sample.timestamp_ms)
    return never;
  const Place former = former_places_[series.slot()];
  if (former.generation != series.generation() || former.is_passed == place.is_passed ||
      former.input == place.input || (former.input != 0 && !former.is_matched))
    return never;
  const InputNumber input = former.is_passed ? place.input : former.input;
  if (input == 0 || table_.input(input).slot != series.slot()) return never;
  const Group& group = table_.group_of(input);
  const int64_t step_ms = facts.scrape_interval / 1ms;
  const int64_t switch_ms = table_.timing().end_from(rules_changed_ms_ + step_ms + 1);
  const bool is_soon = switch_ms + step_ms < rules_changed_ms_ + table_.timing().stale_after_ms &&
                       switch_ms < now_ms_ + future_max_ms;
  if (step_ms == 0 || !is_soon || group.is_total() || group.result.get() == &series) return never;
  // It may have left its result before a restart or a further reload.
  const Reading& last = table_.input(input).reading;
  const bool has_left = !former.is_passed && last.has_ended;
  return std::max(has_left ? std::min(switch_ms, last.time_ms + 1) : switch_ms,
                  facts.previous_scrape_ms + 1);
}

// Only the last scrape before the switch dates something ahead. So the next one is in order,
// whichever way it goes. Returns false if the sample doesn't pass.
bool Aggregator::pass_at_switch(Sample sample, int64_t switch_ms, Passed& passed) {
  Place& former = former_places_[sample.series->slot()];
  const int64_t step_ms = current_batch_facts().scrape_interval / 1ms;
  // The next scrape may come a little early.
  const bool is_last = sample.timestamp_ms + step_ms * 9 / 10 > switch_ms;
  const bool is_marker = is_stale_marker(sample.value);
  const bool passes = former.is_passed ? !is_last || (is_marker && sample.timestamp_ms < switch_ms)
                                       : is_last && !is_marker;
  if (former.input != 0 && table_.input(former.input).slot == sample.series->slot())
    end_input(former.input, switch_ms);
  if (!former.is_passed && sample.timestamp_ms < switch_ms + step_ms)
    sample.timestamp_ms = switch_ms;
  if (passes) passed.samples.push_back(sample);
  if (!passes && former.is_passed)
    passed.samples.push_back({sample.series, switch_ms, stale_marker()});
  if (!is_last && former.is_passed)
    switches_[sample.series->slot()] = {store_.share(*sample.series), switch_ms,
                                        switch_ms + step_ms};
  if (is_last) former = {};
  return passes;
}

// A scraped gauge that is new here may have been sent raw by the former process, or on another
// route. Then it gets a marker when its result takes over. Returns the time from which it counts.
int64_t Aggregator::end_raw_gauge(const Sample& sample, Place place, const Scrape& scrape) {
  const Series& series = *sample.series;
  const int64_t time_ms = sample.timestamp_ms;
  if (time_ms != scrape.time_ms || scrape.step_ms == 0 || is_stale_marker(sample.value))
    return time_ms;
  // In a cluster, the result may be held back for minutes, and the sum would lack the gauge.
  if (is_with_other_nodes_ || scrape.facts.is_shared) return time_ms;
  // A former place ends by itself.
  if (series.slot() < former_places_.size() && former_places_[series.slot()].is_passed &&
      former_places_[series.slot()].generation == series.generation())
    return time_ms;
  // Beside a result with another name, the series does no harm, and may well go on.
  const Group& group = table_.group_of(place.input);
  if (group.is_total() || group.result.get() == &series || !group.rule->keeps_name) return time_ms;
  const bool was_raw = scrape.follows_success
                           ? !scrape.has_added(series) && remote_write::is_active_in(next_, series)
                           : passed_series_.has_passed(series, now_ms_);
  const int64_t round_ms = std::max(rules_changed_ms_, table_.first_time());
  const int64_t switch_ms =
      table_.timing().end_from(std::max(round_ms + scrape.step_ms, time_ms) + 1);
  if (!was_raw || switch_ms - time_ms >= std::min(table_.timing().stale_after_ms, future_max_ms))
    return time_ms;
  // The former process may have dated it for a switch already.
  const Reading& last = table_.input(place.input).reading;
  const bool is_counted = !scrape.follows_success && last.time_ms != never && !last.has_ended;
  const int64_t end_ms = is_counted ? last.time_ms : switch_ms;
  switches_[series.slot()] = {store_.share(series), end_ms, end_ms, true};
  // A stop leaves the marker to the next process: the series may go on raw without this component.
  passed_series_.note({&sample, 1}, now_ms_);
  return is_counted ? time_ms : switch_ms;
}

void Aggregator::end_missed_switches(Closings::Occasion occasion) {
  const bool is_stop = occasion == Closings::Occasion::stop;
  std::vector<SeriesRef> ended;
  std::vector<Sample> markers;
  MutexLock lock(mutex_);
  begin_batch();
  std::erase_if(switches_, [&](auto& entry) {
    mutex_.assume_held();
    auto& [series, switch_ms, due_ms, only_awaits_marker] = entry.second;
    const bool passes =
        entry.first < former_places_.size() && former_places_[entry.first].is_passed;
    if (only_awaits_marker ? is_stop : !passes) return true;
    if (!is_stop && now_ms_ < due_ms) return false;
    // A member with other rules may go on with the series.
    if (find(*series).is_passed || (!is_stop && table_.may_lose_targets())) return true;
    if (passes) former_places_[entry.first] = {};
    markers.push_back({ended.emplace_back(std::move(series)).get(),
                       std::min(switch_ms, now_ms_ + 1), stale_marker()});
    return true;
  });
  passed_series_.note(markers, now_ms_);
  lock.unlock();
  if (!markers.empty() && !pass_on({.samples = markers}))
    unsent_.add(static_cast<double>(markers.size()));
}

}  // namespace alloy::prometheus::aggregate
