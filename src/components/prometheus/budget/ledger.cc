#include "components/prometheus/budget/ledger.h"

#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::budget {

void Ledger::set_limits(Limits limits) {
  const bool has_other_label = limits.label != limits_.label;
  limits_ = std::move(limits);
  for (auto& [value, account] : accounts_) account.series_max = limit_of(value);
  if (!has_other_label) return;
  for (Entry& entry : entries_) {
    if (entry.standing != Standing::admitted) {
      remove(entry);
      continue;
    }
    --entry.account->series;
    entry.account = &account_of(store_.label(store_.at(entry.series), limits_.label));
    ++entry.account->series;
  }
}

bool Ledger::admit(const Series& series, SteadyTime now) {
  if (series.slot() >= entries_.size()) entries_.resize(store_.slots());
  Entry& entry = entries_[series.slot()];
  if (entry.generation != series.generation()) enter(entry, series);
  entry.seen = now;
  if (entry.standing != Standing::over) return true;

  Account& account = *entry.account;
  // A histogram with missing buckets gives wrong quantiles, so its first part decides for all.
  if (account.series >= account.series_max && !admitted_parts_.contains(entry.histogram)) {
    return false;
  }
  entry.standing = Standing::admitted;
  entry.series = store_.number_of(*store_.share(series).detach());
  --account.series_over;
  ++account.series;
  if (entry.histogram != 0) ++admitted_parts_[entry.histogram];
  return true;
}

bool Ledger::is_over(const Series& series) const {
  if (series.slot() >= entries_.size()) return false;
  const Entry& entry = entries_[series.slot()];
  return entry.generation == series.generation() && entry.standing == Standing::over;
}

void Ledger::release(const Series& series) {
  if (series.slot() < entries_.size()) remove(entries_[series.slot()]);
}

void Ledger::release_idle(SteadyTime last_seen_before) {
  for (Entry& entry : entries_)
    if (entry.seen < last_seen_before) remove(entry);
  std::erase_if(accounts_, [](const auto& pair) {
    return pair.second.series == 0 && pair.second.series_over == 0;
  });
}

void Ledger::enter(Entry& entry, const Series& series) {
  remove(entry);
  entry.generation = series.generation();
  store_.labels_of(series, labels_);
  if (value_of(labels_, metric_name_label) == "up") {
    entry.standing = Standing::exempt;
    return;
  }
  entry.standing = Standing::over;
  entry.account = &account_of(value_of(labels_, limits_.label));
  ++entry.account->series_over;
  if (is_histogram_part(labels_)) entry.histogram = histogram_hash(labels_);
}

void Ledger::remove(Entry& entry) {
  if (entry.standing == Standing::over) --entry.account->series_over;
  if (entry.standing == Standing::admitted) {
    --entry.account->series;
    if (entry.histogram != 0 && --admitted_parts_[entry.histogram] == 0)
      admitted_parts_.erase(entry.histogram);
    store_.release(store_.at(entry.series));
  }
  entry = {};
}

Account& Ledger::account_of(std::string_view value) {
  if (const auto found = accounts_.find(value); found != accounts_.end()) return found->second;
  const std::string key(value);
  return accounts_[key] = {.value = key, .series_max = limit_of(key)};
}

int64_t Ledger::limit_of(const std::string& value) const {
  const auto found = limits_.overrides.find(value);
  return found == limits_.overrides.end() ? limits_.series_max : found->second;
}

}  // namespace alloy::prometheus::budget
