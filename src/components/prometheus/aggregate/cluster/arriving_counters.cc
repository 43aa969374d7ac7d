// A counter that moves here from a cluster member with other rules begins its new total with its
// first sample here. The increase up to that sample belongs to its old total on that member.
#include "components/prometheus/aggregate/aggregator.h"

namespace alloy::prometheus::aggregate {

void Aggregator::part_from_other_totals(const Series& series, Place place, Reading sample,
                                        const Buckets* histogram, const Scrape& scrape) {
  if (other_rules_.empty() || !scrape.facts.is_new_target || !scrape.facts.is_shared ||
      scrape.step_ms == 0 || sample.time_ms != scrape.time_ms || std::isnan(sample.value) ||
      place.input == 0 || place.is_passed ||
      (histogram == nullptr && !table_.group_of(place.input).is_total()))
    return;
  sample.is_scraped = true;
  sample.step_ms = static_cast<uint32_t>(scrape.step_ms) & Reading::step_max_ms;
  sample.arrived_s = static_cast<uint32_t>(now_ms_ / 1000);
  for (const IndexedRules& other : other_rules_) {
    store_.labels_of(series, labels_);
    const RulePointer rule = other.index.first_match(labels_);
    if (!rule) continue;
    const Replica replica = take_replica_label();
    result_.reset(labels_);
    rule->reduce(result_);
    const uint64_t id = stable_hash(labels_, stable_hash(result_.labels()));
    if (id == table_.input(place.input).id) continue;
    const RecordHead head{.owner_key = histogram_hash(result_.labels()), .rule_key = rule->key};
    writer_.begin(head, *store_.intern(result_.labels()), nullptr);
    writer_.add_input(id, sample, histogram, replica);
    writer_.mark_as_parting(head.owner_key);
    writer_.end(for_others_);
  }
}

// The increase is only added to the total that has counted the counter's previous scrape.
void Aggregator::count_parting(const Record& record) {
  for (const auto& [id, sample, histogram, gathering_id] : record.inputs) {
    const InputNumber input = table_.find_input(id);
    if (input == IdTable::none || !table_.group_of(input).is_total()) continue;
    const Reading& last = table_.input(input).reading;
    if (last.has_ended || last.time_ms >= sample.time_ms || sample.time_ms > time_max_ms ||
        last.time_ms + int64_t{sample.step_ms} * 3 / 2 < sample.time_ms)
      continue;
    note(count_here(input, sample, histogram ? &*histogram : nullptr, record.replica));
    end_input(input, sample.time_ms + 1);
  }
}

}  // namespace alloy::prometheus::aggregate
