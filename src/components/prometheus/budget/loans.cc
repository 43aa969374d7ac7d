// A full budget temporarily admits the results of new aggregation rules, since alerts need them.
#include <algorithm>
#include <set>

#include "components/prometheus/budget/ledger.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::budget {

// The series that a new rule replaces stay in the budget while they are billed. The rule's results
// can't wait that long, since alerts read them. So they may exceed a budget by the number of series
// that are gone, or that haven't come since a restart, which may have brought the rule.
Ledger::Replaced Ledger::count_replaced(SteadyTime now, SteadyTime seen_before) const {
  Replaced replaced;
  const auto count = [&](const auto& place) {
    ++replaced.counts[place.account];
    if (place.shape == 0) return;
    ++replaced.results[place.account];
    replaced.shapes.emplace(place.account, place.shape);
  };
  // Unless the rules are new, a series missing since a restart may just not have been scraped yet.
  const bool has_new_rules = seen_before == SteadyTime::max();
  for (const auto& [hash, reserved] : reserved_)
    if (has_new_rules || Entry{.seen = reserved.seen}.is_gone(now)) count(reserved);
  std::unordered_map<uint64_t, int64_t> gone_replicas;
  for (const Entry& entry : entries_) {
    if (entry.standing != Standing::admitted || !entry.is_gone(now) || entry.seen >= seen_before)
      continue;
    if (!entry.is_replica || ++gone_replicas[entry.hash] == shared_.at(entry.hash).replicas)
      count(entry);
  }
  return replaced;
}

Ledger::Shape Ledger::shape_of(const Series& series) {
  store_.labels_of(series, labels_);
  for (Label& label : labels_)
    if (label.name != metric_name_label) label.value = {};
  return static_cast<Shape>(1 + stable_hash(labels_) % UINT16_MAX);
}

// An aggregate that replaces others with the same name and label names is churn, which the budget
// must limit. So it can't borrow the quota of aggregates that are gone.
int64_t Ledger::lendable(const Account& account, const Series& result, SteadyTime now) {
  if (!lends()) return 0;
  const bool has_new_rules = samples_ == Samples::results_of_new_rules;
  Replaced& replaced = replaced_[has_new_rules ? 1 : 0];
  if (now > replaced.valid_until) {
    replaced = count_replaced(now, has_new_rules ? SteadyTime::max() : *new_rules_seen_);
    // Counting reads all entries, so a large ledger caches the count for the next few batches.
    replaced.valid_until = now + std::ssize(entries_) * 1us;
  }
  const bool churns =
      !replaced.shapes.empty() && replaced.shapes.contains({&account, shape_of(result)});
  return std::min(replaced.counts[&account] - (churns ? replaced.results[&account] : 0),
                  account.series_max);
}

// The replaced series no longer count against the budget. For each that has come back after all,
// one aggregated series that was admitted in its place is removed.
void Ledger::settle_loans(SteadyTime now) {
  Counts replaced = count_replaced(now).counts;
  std::set<uint64_t> ended_histograms;
  std::set<uint64_t> ended;
  for (const Entry& entry : entries_) {
    if (!entry.is_lent || entry.is_gone(now)) continue;
    read_labels(store_.at(entry.series));
    const uint64_t histogram = is_histogram_part(labels_) ? histogram_hash(labels_) : 0;
    const bool fits = entry.account->series - replaced[entry.account] <= entry.account->series_max;
    if (fits && !ended_histograms.contains(histogram)) continue;
    if (histogram != 0) ended_histograms.insert(histogram);
    if (ended.insert(entry.hash).second) ++replaced[entry.account];
  }
  // All replicas of a series are removed, since one that stayed would let the others back in.
  for (Entry& entry : entries_) {
    if (entry.standing != Standing::admitted || !ended.contains(entry.hash)) continue;
    const SeriesRef series = store_.share(store_.at(entry.series));
    remove(entry);
    entry = {.seen = now, .generation = series->generation(), .way = Way::passing};
    enter(entry, *series);
  }
  bool has_loans = false;
  const auto review = [&](auto& place) {
    place.is_lent = place.is_lent && place.account->series > place.account->series_max;
    has_loans = has_loans || place.is_lent;
  };
  for (Entry& entry : entries_) {
    review(entry);
    if (entry.standing == Standing::admitted && entry.is_replica)
      shared_[entry.hash].is_lent = entry.is_lent;
  }
  for (auto& [hash, reserved] : reserved_) review(reserved);
  if (!has_loans) last_loan_.reset();
}

}  // namespace alloy::prometheus::budget
