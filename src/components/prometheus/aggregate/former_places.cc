// When a reload or restart changes the rules, ends each series in the aggregate that it used to
// feed, or as an unaggregated series.
#include <algorithm>
#include <cmath>

#include "base/contains.h"
#include "components/prometheus/aggregate/aggregator.h"
#include "components/prometheus/remote_write/series_tracker.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate {

// Saves where each series went under the old rules, unless it hasn't moved since an earlier change.
// A series that is still sent unaggregated may be in its next result too.
void Aggregator::retire_places() {
  if (table_.is_in_cluster())
    former_rules_ = RuleIndex({table_.rules().rules().begin(), table_.rules().rules().end()});
  former_places_.resize(std::max(former_places_.size(), places_.size()));
  for (size_t slot = 0; slot < places_.size(); ++slot) {
    Place& former = former_places_[slot];
    const bool is_unended = former.generation == places_[slot].generation;
    if (places_[slot].generation == 0 || (is_unended && !former.is_passed)) continue;
    former = places_[slot];
    if (!is_unended) continue;
    former.is_passed = 1;
    former.is_matched = 0;  // Distinguishes it from a series whose rule has `keep_input`.
  }
  places_.clear();
}

// The former rules aren't stored, but a result's labels show which labels its rule kept. A result
// with a prefix isn't found, which is fine since no query adds it to the raw series.
void Aggregator::find_stored_place(const Series& series) {
  const auto shapes = stored_shapes_.find(value_of(labels_, metric_name_label));
  if (shapes == stored_shapes_.end()) return;
  former_places_.resize(std::max<size_t>(former_places_.size(), store_.slots()));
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
  if (table_.group_of(newest).is_inherited && !table_.input(newest).reading.has_ended) {
    // If this component forwarded the series, it only reached the next aggregator, not a backend.
    const Sample end{&series, now_ms_, stale_marker()};
    passed_series_.note({&end, 1}, now_ms_);
  } else if (former_places_[series.slot()].generation == series.generation()) {
    return;
  }
  table_.input(newest).slot = series.slot();
  former_places_[series.slot()] = {
      .generation = series.generation(), .input = newest & ((1U << 30) - 1), .is_matched = 1};
}

Aggregator::Place Aggregator::former_place(const Series& series) const {
  const Place former =
      series.slot() < former_places_.size() ? former_places_[series.slot()] : Place();
  return former.generation == series.generation() ? former : Place();
}

// A counter's new total begins with this sample, so the increase up to the sample belongs to the
// former total. After a crash, that is everything since the last save.
void Aggregator::count_into_former_total(const Series& series, Place place, const Reading& sample,
                                         const Buckets* histogram, const Scrape& scrape) {
  part_from_other_totals(series, place, sample, histogram, scrape);
  const Place former = former_place(series);
  if (former.input == 0 || place.input == 0 || place.is_passed || std::isnan(sample.value)) return;
  const Input& from = table_.input(former.input);
  const Input& to = table_.input(place.input);
  if (from.slot != series.slot() || from.group == to.group || from.reading.arrived_s == 0 ||
      !table_.group_of(former.input).is_total())
    return;
  // Another HA replica may have begun the new total, and replicas' buckets move one by one.
  if (to.scraped_ms > from.scraped_ms ||
      (replica_of(series) != 0 && table_.gathering().id_of(former.input) != 0))
    return;
  count_sample(series, former, sample, histogram, scrape, sample.time_ms);
  end_input(former.input, sample.time_ms + 1);
  former_places_[series.slot()].input = 0;
}

// A series that is sent raw from now on may have the same labels as its former result.
void Aggregator::follow_own_result(const Series& series, Place former) {
  const Input& input = table_.input(former.input);
  const Group& group = table_.group_of(former.input);
  const bool is_own = input.slot == series.slot() && group.result.get() == &series;
  if (is_own && !group.is_here) report_contested(group);
  // A raw value right after a total would be a spike, but an ended upstream result restarts at 0.
  const bool restarts = current_batch_facts().is_aggregated && input.reading.has_ended;
  if (!former.is_muted() && (!is_own || !group.hides_own_input() || restarts)) return;
  places_[series.slot()].is_passed = 0;
  muted_.push_back(store_.share(series));
}

// An input only has the slot of the replica that came last, which may have ended its gauge since.
bool Aggregator::is_former_input_of(const Series& series, InputNumber input) {
  if (table_.input(input).slot == series.slot()) return true;
  const Group& group = table_.group_of(input);
  if (replica_of(series) == 0 || group.is_total()) return false;
  store_.labels_of(series, labels_);
  take_replica_label();
  return table_.input(input).id == stable_hash(labels_, group.hash);
}

// Ends the series' old treatment (raw or aggregated) when its new one begins, so that no sum has
// the series twice. Returns that time.
int64_t Aggregator::end_former_place(const Series& series, int64_t time_ms, Passed& passed) {
  if (former_places_.empty()) return time_ms;
  const Place place = find(series);
  if (series.slot() >= former_places_.size()) return time_ms;
  const Place former = std::exchange(former_places_[series.slot()], {});
  if (former.generation != series.generation()) return time_ms;
  if (former.is_passed && !place.is_passed) {
    Group& group = table_.group_of(place.input);
    if (group.result.get() == &series && group.rule->keeps_name) {
      // The result continues the raw series, so it must not send leftover points of earlier times.
      if (group.is_unchanged()) group.progress.skip_until(time_ms);
    } else {
      passed.samples.push_back({&series, time_ms, stale_marker()});
    }
  }
  if (!place.is_matched) follow_own_result(series, former);
  if (former.input == 0 || former.input == place.input) return time_ms;
  // All gauges switch aggregates together once each has been scraped, so that no output point
  // covers only some of them.
  const Timing& timing = table_.timing();
  const BatchFacts& facts = current_batch_facts();
  const int64_t own_ms =
      std::max<int64_t>(facts.is_aggregated ? timing.interval_ms : facts.scrape_interval / 1ms,
                        table_.input(former.input).reading.step_ms);
  // A gauge's last value must not expire while it waits for a much slower series.
  const int64_t step_ms =
      std::max(own_ms, std::min<int64_t>(table_.group_of(former.input).step_ms,
                                         timing.stale_after_ms - timing.interval_ms - own_ms));
  const int64_t move_ms = timing.switch_after(rules_changed_ms_ + step_ms + 1, step_ms);
  if (place.input != 0 && step_ms != 0 && move_ms < now_ms_ + future_max_ms &&
      !table_.group_of(former.input).is_total() && !table_.group_of(place.input).is_total())
    time_ms = std::max(time_ms, move_ms);
  if (is_former_input_of(series, former.input)) end_input(former.input, time_ms);
  return time_ms;
}

// Returns when a scraped gauge switches between raw and aggregated, or an upstream result becomes
// raw, and `never` for other samples. The time is the end of an interval, since results only have
// points there. So a sum over raw series and results has the gauge exactly once.
int64_t Aggregator::time_of_switch(const Sample& sample) {
  const Series& series = *sample.series;
  const BatchFacts& facts = current_batch_facts();
  const Place place = find(series);
  const Place former = former_place(series);
  const bool is_result = facts.is_aggregated && !place.is_matched;
  if (former.generation != series.generation() || former.is_passed == place.is_passed) return never;
  // Once the result has been told the time, the raw series must keep to it: after a further reload,
  // and if the target's own timestamp has only happened to be that of a scrape.
  const auto begun = switches_.find(series.slot());
  const bool has_begun = begun != switches_.end() && !begun->second.only_awaits_marker;
  if (has_begun && !former.is_matched && former.input != 0 && former.input == place.input)
    return begun->second.time_ms;
  if (!is_result && (facts.reports.empty() ||
                     (!has_begun && facts.reports.front().timestamp_ms != sample.timestamp_ms)))
    return never;
  if (former.input == place.input || (former.input != 0 && !former.is_matched)) return never;
  const InputNumber input = former.is_passed ? place.input : former.input;
  if (input == 0 || table_.input(input).slot != series.slot()) return never;
  const Group& group = table_.group_of(input);
  const Timing& timing = table_.timing();
  const int64_t step_ms =
      is_result ? timing.interval_ms + timing.delay_max_ms : facts.scrape_interval / 1ms;
  if (is_result && !timing.has_time_for_notice(step_ms)) return never;
  const int64_t limit_ms =
      std::min(rules_changed_ms_ + timing.stale_after_ms - step_ms, now_ms_ + future_max_ms);
  const int64_t round_end_ms = rules_changed_ms_ + step_ms + 1;
  const int64_t led_ms = timing.end_from(round_end_ms + timing.notice_ms());
  const int64_t switch_ms = led_ms < limit_ms ? led_ms : timing.end_from(round_end_ms);
  if (step_ms == 0 || switch_ms >= limit_ms || group.is_total() || group.result.get() == &series)
    return never;
  // The gauge may have left its result before a restart or a further reload.
  const Reading& last = table_.input(input).reading;
  const bool has_left = !former.is_passed && last.has_ended;
  return std::max(has_left ? std::min(switch_ms, last.time_ms + 1) : switch_ms,
                  is_result ? sample.timestamp_ms : facts.previous_scrape_ms + 1);
}

// Only the last scrape before a gauge switches between raw and aggregated gets a later timestamp.
// So the next sample is in order, whichever way it is sent.
Aggregator::PassTime Aggregator::pass_at_switch(Sample sample, int64_t switch_ms, Passed& passed) {
  Place& former = former_places_[sample.series->slot()];
  const BatchFacts& facts = current_batch_facts();
  const int64_t step_ms = facts.scrape_interval / 1ms;
  const int64_t scrape_ms = facts.reports.empty() ? never : facts.reports.front().timestamp_ms;
  const bool is_last = is_last_before(switch_ms, std::max(sample.timestamp_ms, scrape_ms), step_ms);
  const bool is_marker = is_stale_marker(sample.value);
  const bool passes = former.is_passed ? !is_last || (is_marker && sample.timestamp_ms < switch_ms)
                                       : is_last && !is_marker;
  if (former.is_matched && former.input != 0 &&
      table_.input(former.input).slot == sample.series->slot())
    count_or_keep(former.input,
                  {.time_ms = switch_ms,
                   .value = stale_marker(),
                   .has_ended = !former.is_passed && table_.timing().has_time_for_notice(step_ms),
                   .is_start = true},
                  nullptr);
  if (!former.is_passed && sample.timestamp_ms < switch_ms + step_ms)
    sample.timestamp_ms = switch_ms;
  if (!passes && former.is_passed)
    passed.samples.push_back({sample.series, switch_ms, stale_marker()});
  // The marker for an earlier raw time stays due, in case the rule returns before this switch.
  if (Switch& own = switches_[sample.series->slot()]; former.is_passed || !own.only_awaits_marker) {
    own = {store_.share(*sample.series), switch_ms, switch_ms + step_ms};
    if (is_last) switches_.erase(sample.series->slot());
  }
  if (is_last) former = {};
  return passes ? PassTime(sample.timestamp_ms) : PassTime();
}

// For a gauge histogram, the value of `sample` is its sum. By default, it counts at `time_ms`.
Aggregator::Way Aggregator::change_way(const Sample& sample, int64_t time_ms, const Scrape& scrape,
                                       Passed& passed) {
  if (const int64_t switch_ms = time_of_switch(sample); switch_ms != never)
    return {pass_at_switch(sample, switch_ms, passed), std::max(switch_ms, sample.timestamp_ms)};
  if (may_arrive(scrape)) end_pushed_place(sample, scrape);
  const int64_t begins_ms = end_former_place(*sample.series, time_ms, passed);
  if (!find(*sample.series).is_passed) return {{}, begins_ms};
  return {may_arrive(scrape) ? pass_after_arrival(sample, scrape) : sample.timestamp_ms, begins_ms};
}

// The rule's `end_input` applies while queries still see what an earlier process or another member
// has sent.
bool Aggregator::is_said_to_be_raw(const Series& series, const Rule& rule) {
  // With peers that don't share results, mixed_until() is always in the future, and is ignored.
  const int64_t mixed_ms = table_.mixed_until() <= now_ms_ ? table_.mixed_until() : 0;
  const int64_t raw_until_ms = std::max({rules_changed_ms_, table_.first_time(), mixed_ms});
  return rule.ends_input && now_ms_ < raw_until_ms + lookback_ms &&
         !former_place(series).is_matched;
}

// A gauge that is new here may have been sent unaggregated by another process or route. It then
// gets a staleness marker when its aggregate takes over. Returns the time from which it counts.
int64_t Aggregator::end_raw_gauge(const Sample& sample, Place place, const Scrape& scrape,
                                  Passed& passed) {
  const Series& series = *sample.series;
  const int64_t time_ms = sample.timestamp_ms;
  // If the result has another name, the raw series does no harm and needs no marker.
  const Group& group = table_.group_of(place.input);
  if (group.is_total() || group.result.get() == &series || !group.rule->keeps_name) return time_ms;
  // A series that this component used to send raw gets its staleness marker from
  // end_former_place().
  if (!scrape.has_source() || former_place(series).is_passed ||
      table_.group_of(former_place(series).input).result.get() == &series ||
      scrape.has_added(series))
    return time_ms;
  const Timing& timing = table_.timing();
  if (time_ms < now_ms_ - lookback_ms || time_ms > now_ms_ + lookback_ms) return time_ms;
  const bool is_pushed = scrape.time_ms == never;
  const bool is_in_writer =
      (scrape.follows_success || is_pushed) && remote_write::is_active_in(next_, series);
  const bool is_on_disk =
      !is_in_writer && !scrape.follows_success && passed_series_.has_passed(series, now_ms_);
  if (!is_in_writer && !is_on_disk && !is_said_to_be_raw(series, *group.rule) &&
      !was_raw_elsewhere(series, scrape))
    return time_ms;
  // A later staleness marker could follow points that another node has sent unaggregated meanwhile.
  if (is_roaming(scrape.facts) || is_stale_marker(sample.value)) {
    // The gauge ends at once, so its sum can't wait for a whole round of scrapes.
    if (is_roaming(scrape.facts)) table_.note_reloaded_rules(now_ms_);
    passed.samples.push_back({&series, time_ms, stale_marker()});
    return time_ms;
  }

  const int64_t step_ms = is_pushed ? timing.interval_ms : scrape.step_ms;
  const int64_t round_ms = std::max(rules_changed_ms_, table_.first_time());
  const int64_t after_ms = std::max({round_ms + step_ms, time_ms, now_ms_}) + 1;
  const int64_t switch_ms =
      other_rules_.empty() ? timing.end_from(after_ms) : timing.switch_after(after_ms, step_ms);
  if (switch_ms - now_ms_ >= std::min(timing.stale_after_ms, future_max_ms)) return time_ms;
  // The previous process may already have set when the gauge's aggregation begins. Only the scraper
  // of an unshared target knows that no unaggregated sample has followed.
  const Reading& last = table_.input(place.input).reading;
  const bool is_counted =
      is_on_disk && last.is_scraped && !last.has_ended && !scrape.facts.is_shared;
  const int64_t end_ms = is_counted ? last.time_ms : switch_ms;
  switches_[series.slot()] = {store_.share(series), end_ms, end_ms, true, step_ms};
  // At a stop, the staleness marker is left to the next process, since the series may continue
  // unaggregated without this component.
  passed_series_.note({&sample, 1}, now_ms_);
  return is_counted ? time_ms : switch_ms;
}

void Aggregator::end_missed_switches(Closings::Occasion occasion) {
  const bool is_stop = occasion == Closings::Occasion::stop;
  std::vector<SeriesRef> ended;
  // Markers are grouped by replica, since a backend judges a whole request by its first series.
  std::map<std::pair<Replica, std::string_view>, std::vector<Sample>> markers;
  MutexLock lock(mutex_);
  begin_batch();
  std::erase_if(arrivals_,
                [now_ms = now_ms_](const auto& entry) { return now_ms > entry.second.due_ms; });
  for (auto& [slot, gauge] : switches_) {
    if (is_held_ && gauge.only_awaits_marker && now_ms_ >= gauge.due_ms)
      gauge.time_ms = gauge.due_ms = table_.timing().end_from(now_ms_ + gauge.step_ms + 1);
  }
  std::erase_if(switches_, [&](auto& entry) {
    mutex_.assume_held();
    auto& [series, switch_ms, due_ms, only_awaits_marker, step_ms] = entry.second;
    const bool passes = former_place(*series).is_passed;
    if (only_awaits_marker && is_stop) return true;
    if (!only_awaits_marker && !passes)
      return !former_place(*series).is_matched || now_ms_ >= due_ms;
    if (!is_stop && now_ms_ < due_ms) return false;
    // If the series no longer comes here, a member with other rules may be continuing it.
    const Place place = find(*series);
    const bool may_move =
        table_.may_lose_targets() || (only_awaits_marker && table_.mixed_until() > now_ms_);
    const bool has_left =
        !only_awaits_marker || table_.input(place.input).scraped_ms < switch_ms - step_ms;
    if (place.is_passed) return true;
    // Keep waiting for the series, since its scrape may just be slow.
    if (!is_stop && may_move && has_left) return !only_awaits_marker || now_ms_ > due_ms + step_ms;
    if (passes) former_places_[entry.first] = {};
    const Replica replica = replica_of(*series);
    markers[{replica, replica != 0 ? store_.label(*series, "cluster") : ""}].push_back(
        {series.get(), std::min(switch_ms, now_ms_ + 1), stale_marker()});
    ended.push_back(std::move(series));
    return true;
  });
  for (const auto& [sender, own] : markers) passed_series_.note(own, now_ms_);
  lock.unlock();
  for (const auto& [sender, own] : markers) send_markers(own, {.has_new_rules = true});
}

void Aggregator::end_gauge_results(int64_t time_ms, const std::set<uint64_t>& spared_rules) {
  Passed markers;
  MutexLock lock(mutex_);
  for (const Group& group : table_.groups()) {
    if (group.progress.is_open && !group.is_total() && !group.is_own_input &&
        !spared_rules.contains(group.head.rule_key))
      add_markers(group, std::max(time_ms, group.progress.sent_ms + 1), markers);
  }
  lock.unlock();
  send_markers(markers.samples, {.is_aggregated = true});
}

// Some targets may have moved to other nodes, so the open intervals get no point. The series are
// ended too, or a restart would fill in the time that they spent there.
void Aggregator::end_shared_gauges(int64_t time_ms) {
  Passed markers;
  MutexLock lock(mutex_);
  begin_batch();
  table_.for_each_group([&](Group& group, std::span<const InputNumber> inputs) {
    mutex_.assume_held();
    Progress& progress = group.progress;
    // An upstream aggregation continues on members without this component, or has just stopped
    // here.
    const bool has_lost_results =
        group.head.has_results && (table_.may_lose_targets() || group.ended_ms >= progress.sent_ms);
    if (!group.has_state || group.is_total() || group.is_own_input ||
        !(group.head.is_shared || has_lost_results))
      return;
    const bool goes_raw = table_.may_go_raw(group);
    if (goes_raw && !contested_.contains(group.result->uid())) {
      for (const InputNumber input : inputs) table_.end_at_next_scrape(input, time_ms);
      std::ranges::copy(table_.take_departures(group, inputs, time_ms, {}),
                        std::back_inserter(markers.samples));
    }
    if (std::exchange(progress.is_open, false)) {
      const int64_t next_ms = progress.sent_ms + 1;
      const int64_t end_ms = goes_raw ? time_ms : table_.timing().end_from(next_ms);
      progress.sent_ms = std::max(next_ms, std::min(time_ms, end_ms));
      add_markers(group, progress.sent_ms, markers);
    }
    progress.skip_until(time_ms + 1);
    progress.began_ms = never;
    for (const InputNumber input : inputs) end_input(input, time_ms);
  });
  lock.unlock();
  send_markers(markers.samples, {.is_aggregated = true});
}

void Aggregator::add_markers(const Group& group, int64_t time_ms, Passed& markers) {
  for (const SeriesRef& series : group.outputs) {
    if (contested_.contains(series->uid())) continue;
    markers.samples.push_back(
        {markers.described.emplace_back(series).get(), time_ms, stale_marker()});
  }
}

void Aggregator::send_markers(std::span<const Sample> markers, const BatchFacts& facts) {
  const BatchTargetScope scope(nullptr, nullptr, facts);
  if (!markers.empty() && !pass_on({.samples = markers}))
    unsent_.add(static_cast<double>(markers.size()));
}

}  // namespace alloy::prometheus::aggregate
