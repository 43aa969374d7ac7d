#include "components/prometheus/budget/ledger.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "signals/batch_target.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::budget {
namespace {

// In a series' stored idle seconds, this bit marks a series admitted beyond the budget. The bits
// above it hold the shape of an aggregation result. Earlier releases ignore both.
constexpr uint64_t lent_bit = uint64_t{1} << 31;
constexpr int shape_shift = 32;
// This impossible label value records that series over their budget were passed on.
constexpr std::string_view passing_mark = "\xfe";

// Long values are shortened, since senders choose them and each save copies them several times.
std::string account_name_of(std::string_view value) {
  constexpr size_t value_bytes_max = 256;
  if (value.size() <= value_bytes_max) return std::string(value);
  const Label whole{value, {}};
  return fmt::format("{} #{:016x}", abridged(value, value_bytes_max / 4), stable_hash({&whole, 1}));
}

void append_text(std::string& out, std::string_view text) {
  protobuf::append_varint(out, text.size());
  out += text;
}

uint64_t marks_of(const auto& place) {
  return (place.is_lent ? lent_bit : 0) | uint64_t{place.shape} << shape_shift;
}

void append_place(std::string& list, uint64_t hash, Duration idle, uint64_t marks = 0) {
  list.append(reinterpret_cast<const char*>(&hash), sizeof hash);
  protobuf::append_varint(list, static_cast<uint64_t>(std::max(idle, Duration()) / 1s) | marks);
}

}  // namespace

void Ledger::set_limits(Limits limits) {
  const bool has_other_label = limits.label != limits_.label;
  // If budgets are divided by the replica label, each replica has its own budget.
  if (limits.replicas.replica == limits.label) limits.replicas.replica.clear();
  const bool has_other_replicas = limits.replicas != limits_.replicas;
  limits_ = std::move(limits);
  for (const auto& [value, series_max] : std::exchange(limits_.overrides, {}))
    limits_.overrides[account_name_of(value)] = series_max;
  replaced_ = {};
  for (auto& [value, account] : accounts_) account.series_max = limit_of(value);
  if (!has_other_label && !has_other_replicas) return;
  for (auto& [value, account] : accounts_) account.admissions = {};
  for (auto& [hash, reserved] : reserved_) {
    if (!has_other_label) break;
    --std::exchange(reserved.account, &unassigned_)->series;
    ++unassigned_.series;
  }
  for (Entry& entry : entries_) {
    entry.standing == Standing::admitted ? leave_place(entry) : remove(entry);
  }
  for (Entry& entry : entries_) {
    if (entry.standing != Standing::admitted) continue;
    identify(entry, store_.at(entry.series));
    take_place(entry);
  }
  // Values of the former label must get no share of the series that aren't assigned to a value yet.
  std::erase_if(accounts_, [](const auto& pair) { return pair.second.series == 0; });
}

void Ledger::exempt(const Series& series, SteadyTime now) {
  Entry& entry = entry_of(series);
  remove(entry);
  entry = {.seen = now, .generation = series.generation(), .standing = Standing::exempt};
}

bool Ledger::note_sample(const Series& series, int64_t time_ms, SteadyTime now) {
  Entry& entry = entry_of(series);
  const bool is_new = entry.standing == Standing::unknown || entry.standing == Standing::ended;
  if (is_new && !claim_reserved(entry, series, now)) enter(entry, series);
  if (!is_new && now > entry.seen) {
    // Pushed samples come in bursts, so a gap that has been measured only shrinks slowly.
    const int64_t gap_s = std::max<int64_t>((now - entry.seen + 500ms) / 1s, entry.gap_s * 3 / 4);
    entry.gap_s = static_cast<uint16_t>(std::clamp<int64_t>(gap_s, 1, UINT16_MAX));
  }
  entry.seen = now;
  entry.has_ended = false;
  if (entry.standing != Standing::over) {
    if (entry.histogram != 0 && !entry.account->admissions.follow(entry.histogram, time_ms, now))
      entry.histogram = 0;
    return !is_refused(series, time_ms);
  }
  Account& account = *entry.account;
  const bool may_fit = place_to_share(entry) != nullptr ? true
                       : arrives_apart(entry) ? account.admissions.apply(part_of(series), time_ms,
                                                                         places_in(account), now)
                                              : lends() || room_in(account) > 0;
  if (is_new && !may_fit) account.refuse(series, store_);
  if (may_fit && !std::exchange(entry.is_candidate, true))
    candidates_.push_back({&series, time_ms, is_new});
  return false;
}

bool Ledger::note_marker(const Series& series, int64_t time_ms, SteadyTime now) {
  Entry& entry = entry_of(series);
  if (entry.standing == Standing::unknown && !claim_reserved(entry, series, now))
    entry.standing = Standing::ended;
  if (samples_ == Samples::markers_of_replaced && entry.standing == Standing::ended)
    admit_if_free(entry, series, now);
  if (entry.standing == Standing::admitted) replaced_ = {};
  entry.seen = now;
  entry.has_ended = true;
  return !is_refused(series, time_ms);
}

// A histogram with missing buckets gives wrong quantiles, so its parts are decided together.
std::vector<Sample> Ledger::admit_noted(SteadyTime now) {
  std::vector<Sample> markers;
  struct Whole {
    int64_t parts = 0;
    std::optional<bool> fits;
    bool is_lent = false;
  };
  std::unordered_map<uint64_t, Whole> wholes;
  for (const Candidate& candidate : candidates_) {
    const Entry& entry = entries_[candidate.series->slot()];
    if (entry.histogram != 0 && place_to_share(entry) == nullptr) ++wholes[entry.histogram].parts;
  }
  if (samples_ == Samples::results_of_new_rules) new_rules_seen_ = now;
  for (const auto& [series, time_ms, is_new] : std::exchange(candidates_, {})) {
    Entry& entry = entries_[series->slot()];
    Account& account = *entry.account;
    entry.is_candidate = false;
    const int64_t room = room_in(account) + lendable(account, *series, now);
    bool fits = room > 0;
    bool is_lent = room_in(account) <= 0;
    if (place_to_share(entry) != nullptr) {
      fits = true;
    } else if (arrives_apart(entry)) {
      const auto refused_ms = account.admissions.decide(part_of(*series), places_in(account), now);
      fits = refused_ms.has_value();
      entry.refused_ms = refused_ms.value_or(never_refused);
    } else if (entry.histogram != 0) {
      Whole& whole = wholes[entry.histogram];
      if (!whole.fits) whole.is_lent = whole.parts > room_in(account);
      if (!whole.fits) whole.fits = whole.parts <= room;
      is_lent = whole.is_lent;
      fits = *whole.fits && fits;
    }
    if (fits) {
      --account.series_over;
      entry.is_lent = lends() && is_lent && place_to_share(entry) == nullptr;
      if (entry.is_lent) last_loan_ = now;
      admit(entry, *series, now);
      append_place(new_places_[&account], entry.hash, {}, marks_of(entry));
      if (entry.way != Way::passing && (!is_new || account.has_refused))
        markers.push_back({series, time_ms - 1, stale_marker()});
    } else if (is_new) {
      account.refuse(*series, store_);
    }
  }
  return markers;
}

bool Ledger::arrives_apart(const Entry& entry) const {
  return entry.histogram != 0 && histograms_ == Histograms::may_arrive_apart;
}

Part Ledger::part_of(const Series& series) {
  read_labels(series);
  const Label role[] = {{metric_name_label, value_of(labels_, metric_name_label)},
                        {"le", value_of(labels_, "le")},
                        {"quantile", value_of(labels_, "quantile")}};
  return {.series = stable_hash(labels_),
          .histogram = histogram_hash(labels_),
          .metric = histogram_hash(role),
          .role = stable_hash(role)};
}

bool Ledger::is_refused(const Series& series, int64_t time_ms) const {
  if (series.slot() >= entries_.size()) return false;
  const Entry& entry = entries_[series.slot()];
  return entry.generation == series.generation() &&
         (entry.standing == Standing::over || entry.standing == Standing::ended ||
          (entry.refused_ms != never_refused && time_ms <= entry.refused_ms));
}

bool Ledger::is_admitted(const Series& series) const {
  if (series.slot() >= entries_.size()) return false;
  const Entry& entry = entries_[series.slot()];
  return entry.generation == series.generation() &&
         (entry.standing == Standing::admitted || entry.standing == Standing::exempt);
}

std::vector<Sample> Ledger::note_way(const MetricBatch& batch, Way way, Way presumed,
                                     const MoveTest& has_moved) {
  last_way_ = way;
  std::vector<Sample> markers;
  const auto note = [&](const auto& sample) {
    if (!is_refused(*sample.series)) return;
    Entry& entry = entries_[sample.series->slot()];
    Way former = std::exchange(entry.way, way);
    if (former == Way::none) former = presumed;
    if (former != Way::none && former != way) {
      markers.push_back({sample.series, sample.timestamp_ms - 1, stale_marker()});
    } else if (has_moved && entry.standing == Standing::over && has_moved(entry.hash)) {
      // The other node may have sent this very sample, if it has a timestamp of its own.
      const auto reports = current_batch_facts().reports;
      const bool is_fresh = !reports.empty() && reports.front().timestamp_ms == sample.timestamp_ms;
      if (sample.timestamp_ms == INT64_MAX) return;
      markers.push_back({sample.series, sample.timestamp_ms + (is_fresh ? -1 : 1), stale_marker()});
    }
  };
  std::ranges::for_each(batch.samples, note);
  std::ranges::for_each(batch.histograms, note);
  return markers;
}

void Ledger::release_idle(SteadyTime last_seen_before, SteadyTime now) {
  for (Entry& entry : entries_)
    if (entry.seen < last_seen_before) remove(entry);
  std::erase_if(reserved_, [&](const auto& pair) {
    if (pair.second.seen >= last_seen_before) return false;
    --pair.second.account->series;
    return true;
  });
  replaced_ = {};
  if (new_rules_seen_ < last_seen_before) new_rules_seen_.reset();
  if (last_loan_ && *last_loan_ < last_seen_before) settle_loans(now);
  for (auto& [value, account] : accounts_) {
    account.admissions.release_idle(last_seen_before, account.series, now);
    if (account.series_over == 0) account.offender = {};
  }
  std::erase_if(accounts_, [](const auto& pair) {
    return pair.second.series == 0 && pair.second.series_over == 0 &&
           pair.second.admissions.empty();
  });
}

std::string Ledger::places(SteadyTime now) const {
  PlaceLists lists;
  for (const Entry& entry : entries_)
    if (entry.standing == Standing::admitted)
      append_place(lists[entry.account], entry.hash, now - entry.seen, marks_of(entry));
  for (const auto& [hash, reserved] : reserved_)
    append_place(lists[reserved.account], hash, now - reserved.seen, marks_of(reserved));
  for (const auto& [value, account] : accounts_)
    for (const uint64_t hash : account.admissions.expected())
      append_place(lists[&account], hash, {});
  const Account mark{.value = std::string(passing_mark)};
  const auto lacks_marker = [&](const Entry& entry) {
    return entry.standing == Standing::over && entry.way == Way::passing && !entry.is_gone(now);
  };
  if (last_way_ == Way::passing || std::ranges::any_of(entries_, lacks_marker)) lists[&mark] = "";
  std::string text = join(lists);
  // A label value stored with an empty list has had series over its budget.
  for (const auto& [value, account] : accounts_) {
    if (text.empty() || account.series_over == 0) continue;
    append_text(text, value);
    append_text(text, "");
  }
  return text;
}

std::string Ledger::new_places() const { return join(new_places_); }

// The text has the label, and then each value with the hashes and idle seconds of its series.
std::string Ledger::join(const PlaceLists& lists) const {
  std::string text;
  if (!lists.empty()) append_text(text, limits_.label);
  for (const auto& [account, list] : lists) {
    append_text(text, account->value);
    append_text(text, list);
  }
  return text;
}

bool Ledger::restore(std::span<const Stored> texts) {
  std::vector<uint64_t> admitted;
  for (const Entry& entry : entries_)
    if (entry.standing == Standing::admitted) admitted.push_back(entry.hash);
  std::ranges::sort(admitted);
  bool is_whole = true;
  for (const auto& [places, written] : texts) {
    if (places.empty()) continue;
    ProtobufReader in(places);
    const bool has_same_label = in.take(in.varint()) == limits_.label;
    while (!in.at_end()) {
      const std::string_view value = in.take(in.varint());
      if (value == passing_mark) stored_way_ = Way::passing;
      Account& account =
          has_same_label && value != unassigned_.value ? account_of(value) : unassigned_;
      ProtobufReader list(in.take(in.varint()));
      if (list.at_end()) account.has_refused = true;
      while (!list.at_end()) {
        const uint64_t hash = list.fixed(8);
        const uint64_t idle = list.varint();
        const SteadyTime seen = written - std::chrono::seconds(idle & INT32_MAX);
        if (list.is_broken()) in.fail();
        if (in.is_broken() || std::ranges::binary_search(admitted, hash)) continue;
        const auto [known, is_new] = reserved_.try_emplace(hash, Reserved{&account, seen});
        known->second.seen = std::max(known->second.seen, seen);
        if (is_new) ++account.series;
        if (is_new) known->second.shape = static_cast<Shape>(idle >> shape_shift);
        // Other nodes resend the series that they admitted over budget with each copy of their
        // state, which must not extend the time for which those are tolerated.
        if ((idle & lent_bit) == 0 || std::exchange(known->second.is_lent, true)) continue;
        new_rules_seen_ = last_loan_ = std::max(last_loan_.value_or(written), written);
      }
    }
    is_whole = is_whole && !in.is_broken();
  }
  // Refused series are forgotten, since they may be among the restored ones.
  for (Entry& entry : entries_)
    if (entry.standing == Standing::over) remove(entry);
  return is_whole;
}

void Ledger::for_each_place(std::string_view places,
                            const std::function<void(uint64_t hash, Duration idle)>& visit) {
  ProtobufReader in(places);
  in.take(in.varint());
  while (!in.at_end()) {
    in.take(in.varint());
    for (ProtobufReader list(in.take(in.varint())); !list.at_end();) {
      const uint64_t hash = list.fixed(8);
      const std::chrono::seconds idle(list.varint() & INT32_MAX);
      if (!list.is_broken()) visit(hash, idle);
    }
  }
}

// Series from before the budget's label changed are still billed, but their value of the new label
// is unknown until they arrive again. Until then they are divided among all budgets.
Places Ledger::places_in(const Account& account) const {
  const int64_t share = unassigned_.series / std::ssize(accounts_);
  return {.all = account.series_max, .unused = account.series_max - account.series - share};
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

// Reads the labels that the backend stores. Returns true if the series is from a replica.
bool Ledger::read_labels(const Series& series) {
  store_.labels_of(series, labels_);
  if (!limits_.replicas.is_replica(labels_)) return false;
  labels_.erase(
      std::ranges::find(labels_, std::string_view(limits_.replicas.replica), &Label::name));
  return true;
}

void Ledger::identify(Entry& entry, const Series& series) {
  entry.is_replica = read_labels(series);
  entry.hash = stable_hash(labels_);
  entry.account = &account_of(value_of(labels_, limits_.label));
}

// The replicas per series are limited, so that a flood of them can't get around the budget.
const Ledger::Shared* Ledger::place_to_share(const Entry& entry) const {
  constexpr int64_t replicas_max = 8;
  if (!entry.is_replica) return nullptr;
  const auto found = shared_.find(entry.hash);
  return found != shared_.end() && found->second.replicas < replicas_max ? &found->second : nullptr;
}

void Ledger::take_place(Entry& entry) {
  if (const Shared* shared = place_to_share(entry)) {
    entry.refused_ms = shared->refused_ms;
    entry.is_lent = shared->is_lent;
    ++shared_[entry.hash].replicas;
    return;
  }
  entry.is_replica =
      entry.is_replica &&
      shared_.try_emplace(entry.hash, Shared{1, entry.refused_ms, entry.is_lent}).second;
  ++entry.account->series;
}

void Ledger::leave_place(const Entry& entry) {
  if (entry.is_replica && --shared_[entry.hash].replicas > 0) return;
  if (entry.is_replica) shared_.erase(entry.hash);
  --entry.account->series;
}

void Ledger::enter(Entry& entry, const Series& series) {
  identify(entry, series);
  entry.standing = Standing::over;
  ++entry.account->series_over;
  if (is_histogram_part(labels_)) entry.histogram = histogram_hash(labels_);
}

bool Ledger::claim_reserved(Entry& entry, const Series& series, SteadyTime now) {
  if (reserved_.empty() && shared_.empty()) return false;
  // An earlier release or another `replica_label` may have stored a replica as a separate series.
  store_.labels_of(series, labels_);
  auto found = reserved_.find(stable_hash(labels_));
  const bool is_replica = read_labels(series);
  if (found == reserved_.end() && is_replica) found = reserved_.find(stable_hash(labels_));
  if (found == reserved_.end() && !is_replica) {
    // The series may have counted as a replica until a restart removed `replica_label`.
    const auto is_usual = [](const Label& label) {
      return contains(usual_replica_labels, label.name);
    };
    if (std::erase_if(labels_, is_usual) > 0) found = reserved_.find(stable_hash(labels_));
  }
  if (found != reserved_.end()) {
    entry.is_lent = found->second.is_lent;
    --found->second.account->series;
    reserved_.erase(found);
  } else if (place_to_share({.hash = stable_hash(labels_), .is_replica = is_replica}) == nullptr) {
    return false;
  }
  admit(entry, series, now);
  return true;
}

void Ledger::admit(Entry& entry, const Series& series, SteadyTime now) {
  identify(entry, series);
  entry.standing = Standing::admitted;
  entry.series = store_.number_of(*store_.share(series).detach());
  take_place(entry);
  if (histograms_ == Histograms::may_arrive_apart && is_histogram_part(labels_))
    entry.account->admissions.learn(part_of(series), now);
  if (samples_ == Samples::results || samples_ == Samples::results_of_new_rules)
    entry.shape = shape_of(series);
}

// The series was sent by a process whose state is lost. Its marker is billed like a sample.
void Ledger::admit_if_free(Entry& entry, const Series& series, SteadyTime now) {
  Entry known;
  identify(known, series);
  if (room_in(*known.account) <= 0 && place_to_share(known) == nullptr) return;
  admit(entry, series, now);
  append_place(new_places_[entry.account], entry.hash, {});
}

void Ledger::remove(Entry& entry) {
  if (entry.standing == Standing::over) --entry.account->series_over;
  if (entry.standing == Standing::admitted) {
    leave_place(entry);
    store_.release(store_.at(entry.series));
  }
  entry = {};
}

Account& Ledger::account_of(std::string_view value) {
  if (const auto found = accounts_.find(value); found != accounts_.end()) return found->second;
  const std::string key = account_name_of(value);
  if (key != value) return account_of(key);
  return accounts_[key] = {.value = key, .series_max = limit_of(key)};
}

int64_t Ledger::limit_of(const std::string& value) const {
  const auto found = limits_.overrides.find(value);
  return found == limits_.overrides.end() ? limits_.series_max : found->second;
}

}  // namespace alloy::prometheus::budget
