// When a rule moves to another component, that one continues the rule's results as after a restart.
// Otherwise the two components would end and begin the same series at different times.
#include "components/prometheus/aggregate/neighbours.h"

#include <algorithm>

#include "components/prometheus/aggregate/aggregator.h"

namespace alloy::prometheus::aggregate {

void Aggregator::meet_neighbours() {
  if (neighbours_ == nullptr) return;
  const MutexLock lock(neighbours_->mutex);
  std::erase(neighbours_->all, this);
  for (Aggregator* other : neighbours_->all) {
    hand_over_to(*other, std::nullopt);
    other->hand_over_to(*this, std::nullopt);
  }
  neighbours_->all.push_back(this);
}

std::set<uint64_t> Aggregator::leave_neighbours(std::optional<int64_t> ran_since_ms) {
  std::set<uint64_t> keys;
  if (neighbours_ == nullptr) return keys;
  const MutexLock lock(neighbours_->mutex);
  std::erase(neighbours_->all, this);
  if (!ran_since_ms) return keys;
  for (Aggregator* other : neighbours_->all) {
    keys.merge(other->new_rules(*ran_since_ms));
    hand_over_to(*other, ran_since_ms);
  }
  return keys;
}

// Only rules added by this reload count. An older rule has other inputs, and replaces nothing.
std::set<uint64_t> Aggregator::new_rules(int64_t after_ms) {
  constexpr int64_t load_time_max_ms = 10'000;
  const MutexLock lock(mutex_);
  std::set<uint64_t> keys;
  after_ms = std::max(after_ms, to_unix_milliseconds(clock_.wall()) - load_time_max_ms);
  if (rules_changed_ms_ <= after_ms || rules_new_until_ms_ == never) return keys;
  for (const RulePointer& rule : table_.rules().rules())
    if (!are_rules_reloaded_ || added_rules_.contains(rule->key)) keys.insert(rule->key);
  return keys;
}

// Equal labels only mean the same series in a backend if they reach the same receivers.
std::vector<MetricsReceiverPointer> Aggregator::outlet() {
  std::vector<MetricsReceiverPointer> next;
  // A chain of aggregators may be a cycle while a reload changes its order.
  std::set<const Aggregator*> seen;
  for (Aggregator* link = this; link != nullptr && seen.insert(link).second;) {
    const auto kept = std::move(next);
    const MutexLock lock(link->mutex_);
    next = link->next_;
    link = next.size() == 1 ? dynamic_cast<Aggregator*>(next.front().get()) : nullptr;
  }
  return next;
}

void Aggregator::hand_over_to(Aggregator& heir, std::optional<int64_t> ran_since_ms) {
  if (has_peers_ || heir.has_peers_) return;
  const std::set<uint64_t> rules = heir.new_rules(ran_since_ms.value_or(0));
  if (rules.empty() || outlet() != heir.outlet()) return;
  const std::vector<Orphan> orphans = find_orphans(ran_since_ms ? Loss::component : Loss::rules);
  const std::unordered_set<uint64_t> chosen = heir.choose_orphans(orphans, rules);
  if (!chosen.empty()) heir.inherit(release(chosen), chosen);
}

std::vector<Aggregator::Orphan> Aggregator::find_orphans(Loss loss) {
  const MutexLock lock(mutex_);
  const RuleIndex none;
  const RuleIndex& rules = loss == Loss::component ? none : table_.rules();
  std::optional<RuleIndex> producers;
  std::vector<Orphan> orphans;
  std::vector<uint64_t> staying;
  for (const Group& group : table_.groups()) {
    if (!group.has_state) continue;
    const bool has_rule = rules.with_key(group.head.rule_key) != nullptr;
    if (!has_rule) store_.labels_of(*group.result, labels_);
    if (has_rule || rules.first_match(labels_)) {
      staying.push_back(group.head.owner_key);
      continue;
    }
    const std::string_view name = value_of(labels_, metric_name_label);
    const bool has_prefix = std::ranges::any_of(rules.rules(), [&](const RulePointer& rule) {
      return !rule->prefix.empty() && name.starts_with(rule->prefix);
    });
    if (!producers) producers.emplace(rules.rules(), RuleIndex::Purpose::results);
    orphans.push_back({group.result, group.head, has_prefix || producers->may_produce(labels_)});
  }
  if (!orphans.empty()) std::ranges::sort(staying);
  std::erase_if(orphans, [&](const Orphan& orphan) {
    return std::ranges::binary_search(staying, orphan.head.owner_key);
  });
  return orphans;
}

// Returns owner keys, so the parts of a classic histogram move together or not at all.
std::unordered_set<uint64_t> Aggregator::choose_orphans(std::span<const Orphan> orphans,
                                                        const std::set<uint64_t>& rules) {
  const MutexLock lock(mutex_);
  std::unordered_set<uint64_t> chosen;
  for (const Orphan& orphan : orphans) chosen.insert(orphan.head.owner_key);
  for (const auto& [result, head, may_stay] : orphans) {
    store_.labels_of(*result, labels_);
    const RulePointer edited = may_stay ? nullptr : table_.rules().first_match(labels_);
    const bool has_rule = rules.contains(head.rule_key) ||
                          (edited && edited->keeps_name && rules.contains(edited->key));
    const Group* const own = table_.find_group(labels_);
    const bool has_begun =
        own != nullptr && own->has_state && (own->progress.sent_ms != never || own->is_own_input);
    if (!has_rule || has_begun) chosen.erase(head.owner_key);
  }
  return chosen;
}

Aggregator::Estate Aggregator::release(const std::unordered_set<uint64_t>& chosen) {
  const auto is_chosen = [&](uint64_t key) { return chosen.contains(key); };
  const MutexLock lock(mutex_);
  begin_batch();
  Estate estate{.replica_label = replica_label_};
  table_.finish_gathering(is_chosen);
  table_.write(is_chosen, now_ms_, estate.records);
  table_.give_up(is_chosen);
  table_.for_each_group([&](const Group& group, std::span<const InputNumber> inputs) {
    mutex_.assume_held();
    if (!is_chosen(group.head.owner_key)) return;
    if (group.lost_markers.adopted_s != 0) estate.may_lack_markers = true;
    for (const SeriesRef& series : group.outputs) released_.insert(series->uid());
    for (const InputNumber number : inputs) {
      table_.input(number).slot = Input::no_slot;
      table_.input(number).reading = {};
    }
  });
  closed_ms_ = 0;  // Both aggregators then save their state within a second.
  return estate;
}

void Aggregator::inherit(const Estate& estate, const std::unordered_set<uint64_t>& chosen) {
  restore(estate.records);
  const MutexLock lock(mutex_);
  for (Group& group : table_.groups()) {
    if (!chosen.contains(group.head.owner_key)) continue;
    group.is_inherited = true;
    if (estate.may_lack_markers || estate.replica_label != replica_label_)
      group.lost_markers = {.adopted_s = static_cast<uint32_t>(now_ms_ / 1000)};
  }
  closed_ms_ = 0;
}

}  // namespace alloy::prometheus::aggregate
