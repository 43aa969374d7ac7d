// Finds out where the gauges of a target have been on a member with other rules.
#include "components/prometheus/aggregate/aggregator.h"

namespace alloy::prometheus::aggregate {
namespace {

// Tells whether new rules may take gauges from the results of `former` to other results. Their
// owner only notices that when they are overdue, so it can't send a point ahead.
bool regroups(const RuleIndex& formers, const Rule& former, const RuleIndex& present) {
  return std::ranges::any_of(present.rules(), [&](const RulePointer& rule) {
    return !formers.with_key(rule->key) && (rule->grouping.by != former.grouping.by ||
                                            rule->grouping.without != former.grouping.without);
  });
}

}  // namespace

void Aggregator::set_other_rules(std::span<const MemberRules> others) {
  const MutexLock lock(mutex_);
  other_rules_.clear();
  for (const MemberRules& other : others)
    other_rules_.push_back({RuleIndex(other.rules), other.have_sent_raw});
}

bool Aggregator::was_raw_elsewhere(const Series& series, const Scrape& scrape) {
  if (other_rules_.empty() || !scrape.facts.is_shared || !scrape.facts.is_new_target) return false;
  store_.labels_of(series, labels_);
  return std::ranges::any_of(other_rules_, [this](const IndexedRules& other) {
    mutex_.assume_held();
    const RulePointer rule = other.index.first_match(labels_);
    return other.have_sent_raw && (!rule || rule->keeps_input);
  });
}

// The last point of its result has the gauge until the end of the interval. So the gauge leaves the
// result at that time, and passes from then on.
void Aggregator::end_other_place(const Series& series, const Scrape& scrape) {
  const Timing& timing = table_.timing();
  const bool has_notice = timing.has_time_for_notice(scrape.step_ms);
  const int64_t switch_ms = timing.switch_after(scrape.time_ms, scrape.step_ms);
  if (switch_ms - scrape.time_ms >= timing.stale_after_ms) return;
  store_.labels_of(series, labels_);
  for (const IndexedRules& other : other_rules_) {
    const RulePointer rule = other.index.first_match(labels_);
    if (!rule || !rule->keeps_name) continue;
    const Kind kinds[] = {rule->kind, labelled_kind(labels_), declared_kind(series),
                          guess_kind(labels_)};
    if (*std::ranges::find_if(kinds, [](Kind kind) { return kind != Kind::unknown; }) !=
        Kind::gauge)
      continue;
    result_.reset(labels_);
    rule->reduce(result_);
    const SeriesRef result = store_.intern(result_.labels());
    if (result.get() == &series) continue;
    const RecordHead head{
        .owner_key = histogram_hash(result_.labels()), .rule_key = rule->key, .is_shared = true};
    writer_.begin(head, *result, rule.get());
    writer_.add_input(stable_hash(labels_, stable_hash(result_.labels())),
                      {.time_ms = switch_ms,
                       .value = stale_marker(),
                       .arrived_s = static_cast<uint32_t>(now_ms_ / 1000),
                       .has_ended = has_notice && !regroups(other.index, *rule, table_.rules()),
                       .is_start = true},
                      nullptr);
    writer_.end(for_others_);
    arrivals_[series.slot()] = {store_.share(series), switch_ms, switch_ms + 2 * scrape.step_ms};
  }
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
      return {};  // A timestamp of the target's own stays as it is.
    }
    arrivals_.erase(arrival);
  }
  return sample.timestamp_ms;
}

}  // namespace alloy::prometheus::aggregate
