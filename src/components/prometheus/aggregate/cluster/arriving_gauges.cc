// Finds the results that gauges were in on another cluster member with different rules.
#include "components/prometheus/aggregate/aggregator.h"

namespace alloy::prometheus::aggregate {
namespace {

// Tells whether new rules may move gauges from the results of `former` to other results. The owner
// of the old results only notices that when they are overdue, so it can't send ahead.
bool regroups(const RuleIndex& formers, const Rule& former, const RuleIndex& present) {
  return std::ranges::any_of(present.rules(), [&](const RulePointer& rule) {
    return !formers.with_key(rule->key) && (rule->grouping.by != former.grouping.by ||
                                            rule->grouping.without != former.grouping.without);
  });
}

}  // namespace

void Aggregator::set_other_rules(std::span<const MemberRules> others) {
  const MutexLock lock(mutex_);
  // The last node of a rollout meets no member with the old rules; it only hears of those rules.
  if (other_rules_.empty() && !others.empty())
    table_.note_reloaded_rules(to_unix_milliseconds(clock_.wall()));
  other_rules_.clear();
  for (const MemberRules& other : others)
    other_rules_.push_back({RuleIndex(other.rules), other.have_sent_raw});
}

bool Aggregator::was_raw_elsewhere(const Series& series, const Scrape& scrape) {
  const bool has_arrived = scrape.facts.is_shared && scrape.facts.is_new_target;
  if (other_rules_.empty() || !(has_arrived || scrape.facts.is_aggregated)) return false;
  store_.labels_of(series, labels_);
  return std::ranges::any_of(other_rules_, [this](const IndexedRules& other) {
    mutex_.assume_held();
    const RulePointer rule = other.index.first_match(labels_);
    return other.have_sent_raw && (!rule || rule->keeps_input);
  });
}

// The old result's last point includes the gauge until the end of the interval. So the gauge leaves
// the result at that time, and is sent raw from then on.
void Aggregator::end_other_place(const Series& series, const Scrape& scrape) {
  const Timing& timing = table_.timing();
  const bool has_notice = timing.has_time_for_notice(scrape.step_ms);
  const int64_t switch_ms = timing.switch_after(scrape.time_ms, scrape.step_ms);
  if (switch_ms - scrape.time_ms >= timing.stale_after_ms) return;
  store_.labels_of(series, labels_);
  for (const IndexedRules& other : other_rules_) {
    const RulePointer rule = other.index.first_match(labels_);
    if (!rule) continue;
    const bool is_known_ahead = has_notice && !regroups(other.index, *rule, table_.rules());
    if (end_in_result_of(*rule, series, {.time_ms = switch_ms, .has_ended = is_known_ahead}))
      arrivals_[series.slot()] = {store_.share(series), switch_ms, switch_ms + 2 * scrape.step_ms};
  }
}

// A gauge that used to be pushed to another node has no former result here, and that node may have
// failed or restarted before it could remove the gauge from its own result.
void Aggregator::end_pushed_place(const Sample& sample, const Scrape& scrape) {
  const Series& series = *sample.series;
  const auto* const previous_ms = scrape.facts.previous_push_ms;
  if (previous_ms == nullptr || (*previous_ms)(sent_series(series)) != never) return;
  const auto end_by = [&](const RuleIndex& rules) {
    mutex_.assume_held();
    store_.labels_of(series, labels_);
    const RulePointer rule = rules.first_match(labels_);
    take_replica_label();
    // The sender may be repeating a sample that the other node has counted.
    if (rule) end_in_result_of(*rule, series, {.time_ms = sample.timestamp_ms + 1});
  };
  if (former_place(series).generation == series.generation()) return;
  end_by(former_rules_);
  for (const IndexedRules& other : other_rules_) end_by(other.index);
}

// Ends a gauge's share in the rule's sum; returns false unless the series is a gauge that left that
// sum. `labels_` must be the series' labels.
bool Aggregator::end_in_result_of(const Rule& rule, const Series& series, Reading marker) {
  const Kind kinds[] = {rule.kind, labelled_kind(labels_), declared_kind(series),
                        guess_kind(labels_)};
  if (!rule.keeps_name ||
      *std::ranges::find_if(kinds, [](Kind kind) { return kind != Kind::unknown; }) != Kind::gauge)
    return false;
  result_.reset(labels_);
  rule.reduce(result_);
  const uint64_t id = stable_hash(labels_, stable_hash(result_.labels()));
  const SeriesRef result = store_.intern(result_.labels());
  if (result.get() == &series || table_.input(places_[series.slot()].input).id == id) return false;
  const RecordHead head{.owner_key = histogram_hash(result_.labels()),
                        .rule_key = rule.key,
                        .is_shared = current_batch_facts().is_shared};
  marker.value = stale_marker();
  marker.arrived_s = static_cast<uint32_t>(now_ms_ / 1000);
  marker.is_start = true;
  writer_.begin(head, *result, &rule);
  writer_.add_input(id, marker, nullptr);
  writer_.end(for_others_);
  return true;
}

Aggregator::PassTime Aggregator::pass_after_arrival(Sample sample, const Scrape& scrape) {
  const bool is_marker = is_stale_marker(sample.value);
  if (scrape.facts.is_new_target && !is_marker) end_other_place(*sample.series, scrape);
  const auto arrival = arrivals_.find(sample.series->slot());
  if (arrival != arrivals_.end() && !is_marker) {
    const int64_t switch_ms = arrival->second.time_ms;
    if (!is_last_before(switch_ms, scrape.time_ms, scrape.step_ms)) return {};
    if (sample.timestamp_ms == scrape.time_ms && scrape.time_ms < switch_ms + scrape.step_ms) {
      sample.timestamp_ms = switch_ms;
    } else if (scrape.time_ms < switch_ms) {
      return {};  // A timestamp that the target has set itself isn't changed.
    }
    arrivals_.erase(arrival);
  }
  return sample.timestamp_ms;
}

}  // namespace alloy::prometheus::aggregate
