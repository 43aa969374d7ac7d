// Decides when the aggregator closes intervals, sends their results, and stores the totals.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/aggregate/aggregator.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate {
namespace {

// Each check for closable intervals reads all inputs, so a large table is checked less often.
constexpr int64_t looks_per_interval = 12;
constexpr size_t inputs_per_rest_ms = 125;
constexpr size_t rest_max_ms = 10'000;
// If a call is late by more than this, the program is taken to have been paused.
constexpr int64_t pause_min_ms = 3000;
// Limits the label-name sets per metric, since after a start each series is checked against all.
constexpr size_t shapes_per_metric_max = 64;

// Closing intervals writes the whole state to disk, so it waits until enough results are ready.
bool is_worthwhile(const Closings& closings, size_t groups, int64_t since_last_ms,
                   int64_t interval_ms) {
  if (since_last_ms >= interval_ms || closings.is_urgent) return true;
  return closings.ready > 0 && closings.ready >= 9 * closings.unready &&
         (2 * closings.ready >= groups || 2 * since_last_ms >= interval_ms);
}

std::vector<std::string> doubts_about(Table& table, const Closings& closings) {
  std::vector<std::string> doubts;
  const std::span<const Group> groups = table.groups();
  const auto name_first = [&](std::string_view text, const auto& is_doubted) {
    const auto found = std::ranges::find_if(
        groups, [&](const Group& group) { return group.result && is_doubted(group); });
    if (found != groups.end())
      doubts.push_back(
          fmt::format("{} {}", table.store().label(*found->result, metric_name_label), text));
  };
  const Timing& timing = table.timing();
  name_first(
      "has samples that came after their interval was sent, so its rate is off: raise max_delay",
      [&](const Group& group) {
        const Progress& progress = group.progress;
        // The first samples of a new series are often a little late.
        return !progress.late.is_zero() &&
               progress.late_until_ms - 4 * timing.interval_ms > progress.sent_ms;
      });
  name_first(
      "has a total with the labels of one of its counters, which will jump when the rule is "
      "removed: give the rule a prefix",
      [](const Group& group) { return group.hides_own_input(); });
  name_first(
      "is sent late, because it waits for a series whose last sample is far behind the clock",
      [&](const Group& group) {
        return closings.groups[static_cast<size_t>(&group - groups.data())].is_held_back;
      });
  return doubts;
}

}  // namespace

std::optional<Aggregator::Closed> Aggregator::close_intervals() {
  const MutexLock lock(mutex_);
  begin_batch();
  const Timing& timing = table_.timing();
  // This function is called at whole seconds, apart from the timer's inaccuracy.
  const int64_t second_ms = now_ms_ - now_ms_ % 1000;
  const int64_t pause_ms = now_ms_ - std::exchange(called_ms_, now_ms_) - 1000;
  if (pause_ms >= pause_min_ms)
    table_.postpone(static_cast<uint32_t>(pause_ms / 1000), static_cast<uint32_t>(now_ms_ / 1000));
  if (pause_ms < -1000) closed_ms_ = 0;  // The clock was set back.
  const int64_t since_last_ms = second_ms - closed_ms_;
  if (second_ms < std::max(next_look_ms_, rested_ms_) && since_last_ms < timing.interval_ms)
    return std::nullopt;

  Closings closings(table_, now_ms_, Closings::Occasion::usual);
  const bool closes = is_worthwhile(closings, closings.here, since_last_ms, timing.interval_ms) ||
                      (has_refused_ && 2 * since_last_ms >= timing.interval_ms);
  next_look_ms_ = timing.end_from(now_ms_ + 1);
  if (closings.waiting > 0 || (!closes && closings.ready > 0) || closings.has_switches ||
      !former_places_.empty())
    next_look_ms_ = std::min(next_look_ms_, second_ms + timing.interval_ms / looks_per_interval);
  const size_t rest_ms = std::min(table_.inputs_count() / inputs_per_rest_ms, rest_max_ms);
  rested_ms_ = second_ms + static_cast<int64_t>(rest_ms);
  if (!closes) return std::nullopt;
  closed_ms_ = second_ms;
  return close_with(std::move(closings));
}

Aggregator::Closed Aggregator::close_at_stop(Closings::Occasion occasion) {
  const MutexLock lock(mutex_);
  begin_batch();
  table_.finish_gathering([](uint64_t) { return true; });
  return close_with(Closings(table_, now_ms_, occasion));
}

Aggregator::Closed Aggregator::close_with(Closings closings) {
  Results results(table_, closings, now_ms_);
  std::string problem = withhold_contested(results, closings);
  if (problem.empty()) problem = rules_problem_;
  released_.clear();
  for (const auto& [counted, samples] : table_.take_outcomes()) note(counted, samples);
  for (Group& group : table_.groups()) {
    if (group.result && !group.is_here && has_passed(*group.result)) report_contested(group);
    group.asks_type = group.is_guessed() || group.head.is_recalled;
    if (!problem.empty() || group.disputed_s == 0 || !group.rule ||
        group.rule->kind != Kind::unknown)
      continue;
    problem =
        fmt::format("the senders of {} disagree whether it is a counter: give its rule a type",
                    store_.describe(*group.result));
  }
  had_refused_ = std::exchange(has_refused_, false);
  if (had_refused_)
    problem = "new series are dropped, because max_series or the memory limit is reached";
  table_.forget_idle(static_cast<uint32_t>(now_ms_ / 1000),
                     had_refused_ ? Table::Room::lacking : Table::Room::enough);
  if (now_ms_ - rules_changed_ms_ > table_.timing().stale_after_ms) former_rules_ = {};
  if (!former_places_.empty() && now_ms_ - rules_changed_ms_ > table_.timing().stale_after_ms) {
    former_places_ = std::vector<Place>();
    std::ranges::replace_if(places_, &Place::is_muted, Place());
    muted_.clear();
    stored_shapes_.clear();
  }
  note_size();
  results_.set(static_cast<double>(table_.groups_count()));
  lag_.set(static_cast<double>(closings.lag_ms) / 1000);
  std::vector<std::string> doubts = doubts_about(table_, closings);
  closings.groups = std::vector<Closing>();  // The state can use their memory.
  return {std::move(results), write_state(), std::move(problem), std::move(doubts)};
}

// A closing in time uses about two thirds of the results' estimated memory, and a late one all of
// it. Always reserving all would keep a full program from scraping its targets again after it has
// restored its totals. So that is only done while series are refused for lack of memory.
void Aggregator::note_size() {
  inputs_.set(static_cast<double>(table_.inputs_count()));
  const size_t usual = (2 * closing_bytes() + table_.inputs_count() * closing_bytes_per_input) / 3;
  const bool lacks_memory = (has_refused_ || had_refused_) && table_.inputs_count() < inputs_max_;
  headroom_.set(lacks_memory ? closing_bytes() : usual);
}

// Tells whether a sample of the series was passed on unaggregated since the last call.
bool Aggregator::has_passed(const Series& series) {
  if (series.slot() >= places_.size()) return false;
  Place& place = places_[series.slot()];
  if (place.generation != series.generation() || !place.is_passed) return false;
  place = {};  // Only the series' next sample sets the entry again.
  return true;
}

// Tells a result's owner about a raw series with the same labels, which it can't see itself.
void Aggregator::report_contested(const Group& group) {
  writer_.begin(group.head, *group.result, nullptr);
  writer_.add_contest();
  writer_.end(for_others_);
}

// A result with the same labels as a raw series would mix two histories in the backend.
std::string Aggregator::withhold_contested(Results& results, const Closings& closings) {
  std::erase_if(contested_, [this](const auto& entry) {
    mutex_.assume_held();
    return now_ms_ - entry.second > table_.timing().stale_after_ms;
  });
  // Withholding a result loses nothing if it has ended, or if its own raw series replaces it.
  std::unordered_set<const Series*> replaced;
  bool is_named = false;
  for (size_t i = 1; i < closings.groups.size(); ++i) {
    if (!closings.groups[i].is_ready) continue;
    Group& group = table_.groups()[i];
    if (closings.groups[i].may_pass_elsewhere) replaced.insert(group.result.get());
    for (const SeriesRef& series : group.outputs) {
      if (has_passed(*series)) contested_[series->uid()] = now_ms_;
      if (contested_.empty() || !contested_.contains(series->uid())) continue;
      // The backend has the raw series' value, so resuming the total would look like a huge
      // increase.
      group.progress.must_restart = true;
      if (!closings.groups[i].has_live ||
          (group.is_unchanged() && series.get() == group.result.get())) {
        replaced.insert(series.get());
      } else if (!std::exchange(is_named, true)) {
        contested_uid_ = series->uid();
        contested_problem_ = fmt::format(
            "the result {} isn't sent, because a series with the same labels "
            "passes: let the rule match that series, or give the rule a prefix",
            store_.describe(*series));
      }
    }
  }
  if (!replaced.empty())
    results.remove([&](const Series& series) { return replaced.contains(&series); });
  if (!contested_.contains(contested_uid_)) contested_problem_.clear();
  if (contested_.empty()) return "";
  withheld_.add(static_cast<double>(results.remove([&](const Series& series) {
    mutex_.assume_held();
    return contested_.contains(series.uid());
  })));
  return contested_problem_;
}

void Aggregator::restore(std::string_view records, Duration overlap, Fit fit) {
  const MutexLock lock(mutex_);
  begin_batch();
  rules_changed_ms_ = now_ms_;
  if (records.empty()) table_.set_first_time(now_ms_ + overlap / 1ms);
  bool fits = true;
  uint64_t owner_key = 0;
  const auto result = read_records(records, [&](const Record& record, std::string_view) {
    mutex_.assume_held();
    if (record.forgotten) table_.note_forgotten(*record.forgotten);
    if (!record.progress) return;
    // The series of a classic histogram share their key, and restart at zero together. The memory
    // estimate for buckets only refuses new series, as stored ones may have grown since their
    // admission.
    if (std::exchange(owner_key, record.head.owner_key) != owner_key && memory_ != nullptr &&
        fit == Fit::unknown)
      fits = fits && can_close(records.size() + table_.bucket_bytes());
    if (!fits) return refuse(1);
    table_.adopt(record, now_ms_, SIZE_MAX);
    std::vector<std::string> names;
    for (const Label& label : record.labels) names.emplace_back(label.name);
    auto& shapes = stored_shapes_[std::string(value_of(record.labels, metric_name_label))];
    if (shapes.size() < shapes_per_metric_max) shapes.insert(std::move(names));
  });
  if (!stored_shapes_.empty()) former_places_.resize(std::max(former_places_.size(), size_t{1}));
  ASSERT(result.has_value());
  note_size();
}

void Aggregator::doubt_pushed_gauges() {
  const MutexLock lock(mutex_);
  table_.doubt_pushed_gauges(now_ms_);
}

std::string Aggregator::place_groups(Table::OwnerTest is_here, const Table::OwnerTest& is_leaving) {
  const MutexLock lock(mutex_);
  begin_batch();
  table_.place_groups(std::move(is_here), now_ms_);
  closed_ms_ = 0;  // This makes the next output renew the backup copies on the other nodes.
  table_.finish_gathering(is_leaving);
  std::string leaving;
  table_.write(is_leaving, now_ms_, leaving);
  table_.give_up(is_leaving);
  return leaving;
}

void Aggregator::begin_again(std::string node_name) {
  const MutexLock lock(mutex_);
  table_.set_node_label(std::move(node_name));
  // Another node may have sent points up to now, and older samples may still be on the way.
  table_.set_first_time(to_unix_milliseconds(clock_.wall()));
  table_.give_up([](uint64_t) { return true; });
}

std::string Aggregator::state() {
  const MutexLock lock(mutex_);
  begin_batch();
  return write_state();
}

std::string Aggregator::write_state() {
  // Growing the string would need its memory twice. Reserved but untouched pages cost nothing.
  std::string state;
  state.reserve(std::max(closing_bytes(), 2 * state_bytes_));
  table_.write([](uint64_t) { return true; }, now_ms_, state);
  state_bytes_ = state.size();
  return state;
}

std::vector<GuessedType> Aggregator::guessed_types() {
  const MutexLock lock(mutex_);
  return find_guessed_types(table_.groups(), store_);
}

std::set<uint64_t> Aggregator::misleading_names() {
  const MutexLock lock(mutex_);
  return table_.misleading_names();
}

void Aggregator::restore_misleading_names(std::set<uint64_t> names) {
  const MutexLock lock(mutex_);
  table_.misleading_names() = std::move(names);
}

std::string Aggregator::passed_series() {
  const MutexLock lock(mutex_);
  return passed_series_.save(to_unix_milliseconds(clock_.wall()));
}

void Aggregator::restore_passed_series(std::string_view saved) {
  const MutexLock lock(mutex_);
  passed_series_.restore(saved);
}

std::string Aggregator::key_of_rules() {
  std::string rules;
  for (const RulePointer& rule : table_.rules().rules())
    rules += fmt::format("{} {} ", rule->key, rule->keeps_input);
  const Label whole{rules, replica_label_};
  return std::to_string(stable_hash({&whole, 1}));
}

std::string Aggregator::settled_rules() {
  const MutexLock lock(mutex_);
  return now_ms_ <= rules_new_until_ms_ ? std::string() : key_of_rules();
}

void Aggregator::restore_settled_rules(const std::optional<std::string>& saved) {
  const MutexLock lock(mutex_);
  if (!saved || *saved == key_of_rules()) rules_new_until_ms_ = never;
}

// The result has some of the series' labels, in the same order.
void Aggregator::note_removed_labels(const Rule& rule) {
  constexpr size_t names_max = 1000;
  constexpr size_t name_bytes_max = 256;
  const std::span<const Label> kept = result_.labels();
  auto next = kept.begin();
  for (const Label& label : labels_) {
    if (next != kept.end() && next->name == label.name) {
      ++next;
    } else if (removed_labels_.size() < names_max && label.name.size() <= name_bytes_max &&
               !removed_labels_.contains(label.name)) {
      removed_labels_.emplace(label.name, abridged(rule.match, name_bytes_max));
    }
  }
}

bool Aggregator::has_shared_sources() {
  const MutexLock lock(mutex_);
  return has_shared_sources_;
}

Aggregator::RemovedLabels Aggregator::removed_labels() {
  const MutexLock lock(mutex_);
  return removed_labels_;
}

std::vector<RuleView> Aggregator::rule_views() {
  const MutexLock lock(mutex_);
  // Scrapes wait while the table is read, so a large one is read less often.
  constexpr size_t inputs_per_ms = 200;
  const int64_t now_ms = to_unix_milliseconds(clock_.wall());
  if (std::abs(now_ms - viewed_ms_) >=
      static_cast<int64_t>(table_.inputs_count() / inputs_per_ms)) {
    views_ = view_rules(table_, matched_rules_, now_ms);
    viewed_ms_ = now_ms;
  }
  return views_;
}

Result<> Aggregator::send(Results& results) {
  if (const MutexLock lock(mutex_); !released_.empty()) {
    // Results that moved to a downstream component are left out, or it would count them as inputs.
    results.remove([&](const Series& series) {
      mutex_.assume_held();
      return released_.contains(series.uid());
    });
  }
  Result<> outcome;
  results.for_each_batch([&](const Results::Batch& part) {
    const MetricBatch batch{.samples = part.samples, .histograms = part.histograms};
    MutexLock lock(mutex_);
    if (rules_new_until_ms_ == until_first_results)
      rules_new_until_ms_ = now_ms_ + table_.timing().lifetime_ms(table_.timing().interval_ms);
    const bool has_new_rules = now_ms_ <= rules_new_until_ms_;
    lock.unlock();
    const BatchTargetScope scope(
        nullptr, part.types,
        {.starts = part.starts, .is_aggregated = true, .has_new_rules = has_new_rules});
    live_.show(batch);
    if (auto sent = pass_on(batch); !sent) {
      unsent_.add(static_cast<double>(batch.samples.size() + batch.histograms.size()));
      outcome = std::move(sent);
    }
  });
  return outcome;
}

void Aggregator::shut_down() {
  close();
  leave_neighbours();
  const MutexLock lock(mutex_);
  table_.clear();
  headroom_.set(0);
  places_.clear();
  muted_.clear();
  switches_.clear();
  arrivals_.clear();
  next_.clear();
}

}  // namespace alloy::prometheus::aggregate
