#include "components/prometheus/budget/ledger.h"

#include <algorithm>

#include "base/protobuf.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::budget {
namespace {

// The shards of Prometheus send what they have after five seconds.
constexpr Duration parts_apart_max = 10s;
// A histogram of unknown size is promised this many places beyond the parts that have come.
constexpr int64_t parts_guessed = 64;
// A sender that is silent for so long may never send again.
constexpr Duration next_scrape_max = 90s;
constexpr int64_t waiting_bytes_max = 256 << 20;
constexpr int64_t bytes_per_part = 160;
constexpr int64_t bytes_per_sample = 32;

void append_text(std::string& out, std::string_view text) {
  protobuf::append_varint(out, text.size());
  out += text;
}

}  // namespace

// This is the majority vote of Boyer and Moore, which needs no table of names.
void Offender::note(const Series& series, const SeriesStore& store) {
  const std::string_view name = store.label(series, metric_name_label);
  if (name != metric) {
    if (--lead > 0) return;
    *this = {.metric = std::string(name), .lead = 0, .values = {}};
  }
  constexpr int64_t lead_max = 10'000;
  lead = std::min(lead + 1, lead_max);
  constexpr size_t labels_max = 32;
  constexpr size_t hashes_max = 16;
  for (const LabelId id : series.labels()) {
    const Label label = store.pool().label(id);
    auto known = values.find(label.name);
    if (known == values.end() && values.size() < labels_max)
      known = values.try_emplace(std::string(label.name)).first;
    if (known == values.end()) continue;
    std::vector<uint32_t>& lowest = known->second;
    const auto hash = static_cast<uint32_t>(stable_hash({&label, 1}));
    if (std::ranges::binary_search(lowest, hash)) continue;
    if (lowest.size() == hashes_max && hash < lowest.back()) lowest.pop_back();
    if (lowest.size() < hashes_max) lowest.insert(std::ranges::lower_bound(lowest, hash), hash);
  }
}

std::string Offender::label() const {
  const auto most = std::ranges::max_element(values, {}, [](const auto& each) {
    return std::pair(each.second.size(), ~each.second.back());
  });
  return most != values.end() && most->second.size() > 1 ? most->first : "";
}

void Ledger::set_limits(Limits limits) {
  const bool has_other_label = limits.label != limits_.label;
  limits_ = std::move(limits);
  for (auto& [value, account] : accounts_) account.series_max = limit_of(value);
  if (!has_other_label) return;
  ++version_;
  while (!applicants_.empty()) dismiss(applicants_.begin());
  for (auto& [hash, reserved] : reserved_)
    if (Account* account = std::exchange(reserved.account, nullptr)) --account->series;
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

void Ledger::exempt(const Series& series, SteadyTime now) {
  Entry& entry = entry_of(series);
  remove(entry);
  entry = {.seen = now, .generation = series.generation(), .standing = Standing::exempt};
}

bool Ledger::note_sample(const Series& series, int64_t time_ms, SteadyTime now) {
  Entry& entry = entry_of(series);
  const bool is_new = entry.standing == Standing::unknown || entry.standing >= Standing::waiting;
  if (is_new && !claim_reserved(entry, series)) enter(entry, series);
  entry.seen = now;
  if (entry.standing != Standing::over) return true;
  if ((is_new || entry.account->unused() > 0) && !std::exchange(entry.is_candidate, true))
    candidates_.push_back({&series, time_ms, is_new});
  return false;
}

bool Ledger::note_marker(const Series& series, SteadyTime now) {
  Entry& entry = entry_of(series);
  if (entry.standing == Standing::unknown && !claim_reserved(entry, series))
    entry.standing = Standing::ended;
  entry.seen = now;
  return !is_refused(series);
}

std::vector<Sample> Ledger::admit_noted(SteadyTime now, Histograms histograms) {
  std::unordered_map<uint64_t, int64_t> parts;
  for (const Candidate& candidate : candidates_)
    if (const uint64_t hash = entries_[candidate.series->slot()].hash) ++parts[hash];
  std::vector<Sample> markers;
  for (const Candidate& candidate : std::exchange(candidates_, {})) {
    Entry& entry = entries_[candidate.series->slot()];
    Account& account = *entry.account;
    entry.is_candidate = false;
    const Share share = entry.hash == 0
                            ? Share()
                            : Share{parts[entry.hash], histograms == Histograms::arrive_whole};
    entry.standing = apply(candidate, share, now);
    if (entry.standing == Standing::admitted) {
      admit(entry, *candidate.series);
      if (!candidate.is_new || account.offender.lead > 0)
        markers.push_back({candidate.series, candidate.time_ms - 1, stale_marker()});
    }
    if (entry.standing != Standing::over) {
      --account.series_over;
    } else if (candidate.is_new) {
      account.offender.note(*candidate.series, store_);
    }
  }
  return markers;
}

Ledger::Standing Ledger::apply(const Candidate& candidate, Share share, SteadyTime now) {
  Entry& entry = entries_[candidate.series->slot()];
  Account& account = *entry.account;
  if (account.applicant_bytes == 0 && entry.hash == 0)
    return account.room() > 0 ? Standing::admitted : Standing::over;
  const uint64_t key = entry.hash != 0 ? entry.hash : hash_of(*candidate.series);
  auto applicant = applicants_.find(key);
  if (applicant == applicants_.end()) {
    const int64_t size = share.parts + (share.is_whole ? 0 : parts_guessed);
    // Guesses take at most half of the unused places, so that they seldom hold up other series.
    const bool fits =
        (share.is_whole ? 1 : 2) * (account.promised + size) + account.waiting <= account.unused();
    if (!fits && (account.waiting + share.parts > account.unused() || !may_wait(account)))
      return Standing::over;
    applicant = applicants_.try_emplace(key).first;
    applicant->second = {.account = &account,
                         .seen = now,
                         .is_whole = share.is_whole,
                         .first_slot = candidate.series->slot(),
                         .promised = fits ? size : 0};
    account.promised += applicant->second.promised;
    charge(account, bytes_per_part);
  }
  if (applicant->second.promised == 0) return add_part(applicant, candidate, now);
  --applicant->second.account->promised;
  if (--applicant->second.promised == 0) dismiss(applicant);
  return Standing::admitted;
}

Ledger::Standing Ledger::add_part(Applicants::iterator applicant, const Candidate& candidate,
                                  SteadyTime now) {
  Applicant& one = applicant->second;
  const uint32_t slot = candidate.series->slot();
  if (one.refused_size > 0) return Standing::over;
  if (one.parts.contains(slot)) {
    one.repeated = one.repeated.value_or(now);
  } else if (std::ssize(one.parts) < one.account->unused() && may_wait(*one.account)) {
    one.parts[slot] = {store_.share(*candidate.series), candidate.time_ms};
    one.seen = now;
    ++one.account->waiting;
    charge(*one.account, bytes_per_part);
  } else {
    one.refused_size = std::ssize(one.parts) + 1;
    drop_parts(one);
    return Standing::over;
  }
  entries_[slot].hash = applicant->first;
  return Standing::waiting;
}

bool Ledger::keep(const Sample& sample) {
  const Entry& entry = entries_[sample.series->slot()];
  if (entry.standing != Standing::waiting) return false;
  const auto applicant = applicants_.find(entry.hash);
  if (applicant == applicants_.end() || !may_wait(*applicant->second.account)) return false;
  const auto part = applicant->second.parts.find(sample.series->slot());
  if (part == applicant->second.parts.end()) return false;
  std::vector<Sample>& kept = part->second.kept;
  // A sender may repeat a request.
  if (!kept.empty() && sample.timestamp_ms <= kept.back().timestamp_ms) return true;
  kept.push_back(sample);
  charge(*applicant->second.account, bytes_per_sample);
  return true;
}

// Some parts of the first scrape may have come before anybody watched, so it takes the second one.
// That doesn't matter while there is room for all.
bool Ledger::Applicant::is_known(SteadyTime now) const {
  const bool is_roomy = account->series_over == 0 && 2 * account->waiting <= account->unused();
  return is_whole || (repeated && now >= *repeated + parts_apart_max) ||
         now >= seen + (is_roomy ? parts_apart_max : next_scrape_max);
}

Ledger::Admitted Ledger::admit_waiting(SteadyTime now) {
  for (auto each = applicants_.begin(); each != applicants_.end();) {
    Applicant& one = each->second;
    if (one.promised > 0 && !one.repeated && entries_[one.first_slot].seen > one.seen)
      one.repeated = entries_[one.first_slot].seen;
    const bool may_fit_now = one.refused_size > 0 && one.refused_size <= one.account->unused();
    each = may_fit_now || (one.promised > 0 && one.is_known(now)) ? dismiss(each) : std::next(each);
  }
  Admitted admitted;
  for (auto each = applicants_.begin(); each != applicants_.end();) {
    Applicant& one = each->second;
    const int64_t size = std::ssize(one.parts);
    const bool fits = size > 0 && size <= one.account->room() && one.is_known(now);
    if (fits) {
      admit_parts(one, admitted);
    } else if (size > 0 && size > one.account->unused()) {
      one.refused_size = size;
      drop_parts(one);
    }
    each = fits ? dismiss(each) : std::next(each);
  }
  return admitted;
}

void Ledger::admit_parts(Applicant& applicant, Admitted& admitted) {
  for (auto& [slot, part] : applicant.parts) {
    Entry& entry = entry_of(*part.series);
    const SteadyTime seen = std::max(entry.seen, applicant.seen);
    remove(entry);
    entry = {.account = applicant.account, .seen = seen, .generation = part.series->generation()};
    admit(entry, *part.series);
    admitted.markers.push_back({part.series.get(), part.time_ms - 1, stale_marker()});
    admitted.kept.insert(admitted.kept.end(), part.kept.begin(), part.kept.end());
    charge(*applicant.account, -bytes_per_sample * std::ssize(part.kept));
    part.kept.clear();
  }
}

// One account's flood always leaves memory for the others.
bool Ledger::may_wait(const Account& account) const {
  return account.applicant_bytes < waiting_bytes_max - waiting_bytes_;
}

void Ledger::charge(Account& account, int64_t bytes) {
  account.applicant_bytes += bytes;
  waiting_bytes_ += bytes;
}

void Ledger::drop_parts(Applicant& applicant) {
  for (const auto& [slot, part] : std::exchange(applicant.parts, {})) {
    dropped_ += part.kept.size();
    --applicant.account->waiting;
    charge(*applicant.account, -bytes_per_part - bytes_per_sample * std::ssize(part.kept));
  }
}

Ledger::Applicants::iterator Ledger::dismiss(Applicants::iterator applicant) {
  drop_parts(applicant->second);
  applicant->second.account->promised -= applicant->second.promised;
  charge(*applicant->second.account, -bytes_per_part);
  return applicants_.erase(applicant);
}

uint64_t Ledger::hash_of(const Series& series) {
  store_.labels_of(series, labels_);
  return stable_hash(labels_);
}

bool Ledger::is_refused(const Series& series) const {
  if (series.slot() >= entries_.size()) return false;
  const Entry& entry = entries_[series.slot()];
  return entry.generation == series.generation() && entry.standing >= Standing::over;
}

void Ledger::release_idle(SteadyTime last_seen_before) {
  for (Entry& entry : entries_)
    if (entry.seen < last_seen_before) remove(entry);
  std::erase_if(reserved_, [&](const auto& pair) {
    if (pair.second.seen >= last_seen_before) return false;
    if (pair.second.account != nullptr) --pair.second.account->series;
    ++version_;
    return true;
  });
  for (auto each = applicants_.begin(); each != applicants_.end();) {
    const bool is_idle = each->second.seen + 2 * next_scrape_max < last_seen_before;
    each = is_idle ? dismiss(each) : std::next(each);
  }
  std::erase_if(accounts_, [](const auto& pair) {
    return pair.second.series == 0 && pair.second.series_over == 0 &&
           pair.second.applicant_bytes == 0;
  });
}

// The text has the label, and then each value with the hashes and idle seconds of its series.
std::string Ledger::places(SteadyTime now) const {
  std::unordered_map<const Account*, std::string> lists;
  const auto add = [&](const Account* account, uint64_t hash, SteadyTime seen) {
    std::string& list = lists[account];
    list.append(reinterpret_cast<const char*>(&hash), sizeof hash);
    protobuf::append_varint(list, static_cast<uint64_t>(std::max(now - seen, Duration()) / 1s));
  };
  for (const Entry& entry : entries_)
    if (entry.standing == Standing::admitted) add(entry.account, entry.hash, entry.seen);
  for (const auto& [hash, reserved] : reserved_)
    if (reserved.account != nullptr) add(reserved.account, hash, reserved.seen);
  std::string text;
  if (!lists.empty()) append_text(text, limits_.label);
  for (const auto& [account, list] : lists) {
    append_text(text, account->value);
    append_text(text, list);
  }
  return text;
}

bool Ledger::restore(std::string_view places, SteadyTime now) {
  if (places.empty()) return true;
  ProtobufReader in(places);
  const bool has_same_label = in.take(in.varint()) == limits_.label;
  while (!in.at_end() && !in.is_broken()) {
    const std::string_view value = in.take(in.varint());
    Account* const account = has_same_label ? &account_of(value) : nullptr;
    ProtobufReader list(in.take(in.varint()));
    while (!list.at_end()) {
      const uint64_t hash = list.fixed(8);
      const SteadyTime seen = now - std::chrono::seconds(list.varint() & INT32_MAX);
      if (list.is_broken()) return false;
      const bool is_new = reserved_.try_emplace(hash, Reserved{account, seen}).second;
      if (is_new && account != nullptr) ++account->series;
    }
  }
  return !in.is_broken();
}

Ledger::Entry& Ledger::entry_of(const Series& series) {
  if (series.slot() >= entries_.size()) entries_.resize(store_.slots());
  Entry& entry = entries_[series.slot()];
  if (entry.generation != series.generation()) {
    remove(entry);
    entry.generation = series.generation();
  }
  return entry;
}

void Ledger::enter(Entry& entry, const Series& series) {
  store_.labels_of(series, labels_);
  entry.standing = Standing::over;
  entry.account = &account_of(value_of(labels_, limits_.label));
  ++entry.account->series_over;
  // A budget for each `__name__` has the parts of a histogram in several accounts.
  entry.hash = is_histogram_part(labels_)
                   ? histogram_hash(labels_) ^ std::hash<std::string>()(entry.account->value)
                   : 0;
}

bool Ledger::claim_reserved(Entry& entry, const Series& series) {
  if (reserved_.empty()) return false;
  store_.labels_of(series, labels_);
  const auto found = reserved_.find(stable_hash(labels_));
  if (found == reserved_.end()) return false;
  if (found->second.account != nullptr) --found->second.account->series;
  reserved_.erase(found);
  entry.account = &account_of(value_of(labels_, limits_.label));
  admit(entry, series);
  return true;
}

void Ledger::admit(Entry& entry, const Series& series) {
  entry.hash = hash_of(series);
  entry.standing = Standing::admitted;
  entry.series = store_.number_of(*store_.share(series).detach());
  ++entry.account->series;
  ++version_;
}

void Ledger::remove(Entry& entry) {
  if (entry.standing == Standing::over) --entry.account->series_over;
  if (entry.standing == Standing::admitted) {
    --entry.account->series;
    store_.release(store_.at(entry.series));
    ++version_;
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
