#include "components/prometheus/budget/limiter.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/text.h"
#include "services/cluster/state_copies.h"
#include "signals/batch_target.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::budget {
namespace {

constexpr Duration save_interval_max = 1min;
constexpr Duration note_age_max = 24h * 365;
constexpr Duration clock_lead_max = 10min;
constexpr size_t accounts_shown_max = 100;
constexpr size_t told_bytes_max = 4 << 20;
// This pause per series keeps reading other nodes' admitted series at about 1% of a core.
constexpr Duration pause_per_read_place = 10us;

// Metadata has no time, so it follows the newest sample of its series.
int64_t time_of(const auto& item) {
  if constexpr (requires { item.timestamp_ms; }) return item.timestamp_ms;
  return INT64_MAX;
}

// Tells whether the scrape before this one may have been on another node.
bool has_arrived(const BatchFacts& facts) {
  if (facts.reports.empty()) return false;
  // A target that was only away for a short time may have kept its scrape loop.
  const int64_t gap_ms = facts.reports.front().timestamp_ms - facts.previous_scrape_ms;
  return facts.is_new_target ||
         (facts.previous_scrape_ms != 0 && gap_ms > facts.scrape_interval / 1ms * 3 / 2);
}

// The part of a batch that is within the budgets, or the part that is over them.
struct BatchSide {
  void add(const MetricBatch& batch, const auto& belongs) {
    const auto copy = [&](auto items, auto& out) {
      for (const auto& item : items)
        if (belongs(*item.series, time_of(item))) out.push_back(item);
    };
    copy(batch.samples, samples);
    copy(batch.histograms, histograms);
    copy(batch.exemplars, exemplars);
    copy(batch.created, created);
    copy(batch.metadata, metadata);
  }
  size_t size() const { return samples.size() + histograms.size(); }
  MetricBatch in_place_of(const MetricBatch& batch) const {
    return {samples,  histograms,   exemplars,           created,
            metadata, batch.source, batch.news_begin_ms, batch.delivery};
  }

  std::vector<Sample> samples;
  std::vector<HistogramSample> histograms;
  std::vector<Exemplar> exemplars;
  std::vector<CreatedTimestamp> created;
  std::vector<SeriesMetadata> metadata;
};

// An exemplar takes no place in a budget, so it follows a series that has one, whatever its time.
void sort_exemplars(const MetricBatch& batch, const Ledger& ledger, BatchSide& within,
                    BatchSide& over) {
  const auto has_place = [&](const Exemplar& each) { return ledger.is_admitted(*each.series); };
  within.exemplars.clear();
  std::ranges::copy_if(batch.exemplars, std::back_inserter(within.exemplars), has_place);
  std::erase_if(over.exemplars, has_place);
}

}  // namespace

Result<> Arguments::validate() const {
  if (label.empty()) return fail("label must not be empty");
  if (label == "le" || label == "quantile")
    return fail("label can't be le or quantile, because histograms are admitted whole");
  if (max_series < 0) return fail("max_series must not be negative");
  for (const auto& [value, limit] : overrides)
    if (limit < 0) return fail(fmt::format("the override for {} is negative", quote(value)));
  if (stale_after < 1s) return fail("stale_after must be at least 1s");
  return {};
}

Limiter::Limiter(const Options& options)
    : SamplesRelay(options),
      id_(options.global_id()),
      peers_(options.services.find<StateCopies>()),
      file_(options.data_path),
      clock_(options.clock),
      dropped_(options.metrics.counter("alloy_prometheus_budget_dropped_samples_total",
                                       "Samples that were dropped for being over a budget.",
                                       flow::left_out(flow::metrics, "over_budget"))),
      dropped_exemplars_(options.metrics.counter(
          "alloy_prometheus_budget_dropped_exemplars_total",
          "Exemplars that weren't forwarded, as their series had no place.")),
      store_(options.services.get<SeriesStore>()),
      ledger_(store_),
      headroom_(Headroom::Use::in_turn) {}

void Limiter::configure(const Arguments& arguments) {
  set_next(arguments.forward_to);
  overflow_.set_receivers(arguments.overflow_to);
  const MutexLock lock(mutex_);
  next_ = arguments.forward_to;
  is_enforced_ = arguments.enforce;
  has_passed_excess_ = false;
  if (arguments.overflow_to.empty()) shares_targets_ = false;
  stale_after_ = arguments.stale_after;
  is_stored_ = false;
  ledger_.set_limits({arguments.label,
                      arguments.max_series,
                      arguments.overrides,
                      {arguments.replica_label, arguments.cluster_label}});
}

bool Limiter::is_active(const Series& series) {
  MutexLock lock(mutex_);
  const std::vector<MetricsReceiverPointer> next = next_;
  lock.unlock();
  return remote_write::is_active_in(next, series);
}

void Limiter::set_copies(StateCopies* copies) {
  const MutexLock lock(mutex_);
  copies_ = copies;
}

void Limiter::end() {
  close();
  overflow_.set_receivers({});
}

void Limiter::release_idle() {
  const MutexLock lock(mutex_);
  ledger_.release_idle(clock_.steady() - stale_after_, clock_.steady());
  moved_.forget_before(moved_since_ms());
}

void Limiter::clear() {
  const MutexLock lock(mutex_);
  ledger_.clear();
  headroom_.set(0);
}

Result<> Limiter::take(const MetricBatch& batch) {
  MutexLock lock(mutex_);
  join_copies();
  taken_ = clock_.steady();
  using enum Ledger::Histograms;
  const BatchFacts& facts = current_batch_facts();
  if (facts.is_shared && !shares_targets_ && peers_ != nullptr && overflow_.has_receivers()) {
    shares_targets_ = true;
    is_stored_ = false;
  }
  using enum Ledger::Samples;
  ledger_.begin_batch(facts.may_be_partial ? may_arrive_apart : arrive_whole,
                      facts.is_aggregated ? (facts.has_new_rules ? results_of_new_rules : results)
                                          : (facts.has_new_rules ? markers_of_replaced : usual));
  const bool all_fit = note_all(batch);
  headroom_.set(ledger_.working_bytes());
  // A newly admitted series gets a staleness marker in the overflow output, or it would count
  // twice.
  std::vector<Sample> markers = ledger_.admit_noted(clock_.steady());
  store_new_places();
  using enum Ledger::Way;
  // A staleness marker is billed if the backend lacks the series, so series that come later get
  // none.
  const bool follows_restart =
      facts.previous_scrape_ms == 0 && taken_ < created_ + 2 * facts.scrape_interval;
  const std::vector<Sample> switched =
      all_fit ? std::vector<Sample>()
              : ledger_.note_way(batch, is_enforced_ ? diverted : passing,
                                 follows_restart ? ledger_.stored_way() : none, move_test());
  // Save the series, so that an enforcing start after a crash sends staleness markers for them.
  if (!all_fit && !is_enforced_ && !std::exchange(has_passed_excess_, true))
    append_note(note_of_all());
  if (all_fit || !is_enforced_) {
    lock.unlock();
    markers.insert(markers.end(), switched.begin(), switched.end());
    if (!markers.empty() && overflow_.has_receivers())
      pass_overflow(BatchSide().in_place_of(batch), markers);
    return pass_on(batch);
  }
  BatchSide within;
  BatchSide over;
  within.add(batch, std::not_fn(std::bind_front(&Ledger::is_refused, &ledger_)));
  if (overflow_.has_receivers()) over.add(batch, std::bind_front(&Ledger::is_refused, &ledger_));
  sort_exemplars(batch, ledger_, within, over);
  // An overflow total must not cover the time in which another node forwarded the series.
  std::vector<Sample> returned;
  if (shares_targets_ && has_arrived(facts)) {
    std::ranges::copy_if(switched, std::back_inserter(returned), [&](const Sample& marker) {
      return marker.timestamp_ms == facts.reports.front().timestamp_ms - 1;
    });
  }
  lock.unlock();
  const size_t excess = batch.samples.size() + batch.histograms.size() - within.size();
  // The scrape's own samples, such as `up`, have to stay at the end of the batch.
  within.samples.insert(within.samples.begin(), switched.begin(), switched.end());
  const Result<> taken = pass_on(within.in_place_of(batch));
  // A retried batch brings its over-budget samples again, but the markers are only made once.
  const bool comes_again = !taken && batch.delivery && taken.error().kind() != ErrorKind::invalid;
  if (comes_again) over = {};
  if (!returned.empty()) pass_overflow(BatchSide().in_place_of(batch), returned);
  const size_t overflowed =
      overflow_.has_receivers() ? pass_overflow(over.in_place_of(batch), markers) : 0;
  if (comes_again) return taken;
  dropped_.add(static_cast<double>(excess - overflowed));
  dropped_exemplars_.add(static_cast<double>(batch.exemplars.size() - within.exemplars.size()));
  return taken;
}

// Returns the number of samples that were taken.
size_t Limiter::pass_overflow(MetricBatch excess, std::span<const Sample> markers) {
  // Series that can't be summed are left out, since passing them on would defeat the budget.
  std::vector<Label> labels;
  const auto can_be_added = [&](const Series& series, int64_t) {
    store_.labels_of(series, labels);
    return SeriesSelector().aggregates(labels);
  };
  BatchSide added;
  added.add(excess, can_be_added);
  const size_t count = added.size();
  added.add({.samples = markers}, can_be_added);
  // The excess must never make a source repeat or hold back what is within the budget.
  excess.delivery = nullptr;
  return overflow_.receive(added.in_place_of(excess)) ? count : 0;
}

// Returns true if all series were admitted already.
bool Limiter::note_all(const MetricBatch& batch) {
  const SteadyTime now = clock_.steady();
  exempt_reports(batch, now);
  // Histograms are admitted only after the newest refused sample, so a timestamp far in the future
  // would lock them out.
  const int64_t latest_ms = to_unix_milliseconds(clock_.wall() + clock_lead_max);
  bool all_fit = true;
  const auto note = [&](const Series& series, int64_t time_ms, double value) REQUIRES(mutex_) {
    time_ms = std::min(time_ms, latest_ms);
    all_fit &= is_stale_marker(value) ? ledger_.note_marker(series, time_ms, now)
                                      : ledger_.note_sample(series, time_ms, now);
  };
  for (const auto& [series, time_ms, value] : batch.samples) note(*series, time_ms, value);
  for (const auto& [series, time_ms, histogram] : batch.histograms)
    note(*series, time_ms, histogram->sum);
  // Remote write sends exemplars apart from their samples.
  for (const Exemplar& exemplar : batch.exemplars)
    all_fit = all_fit && (!is_enforced_ || ledger_.is_admitted(*exemplar.series));
  return all_fit;
}

// A scrape's samples about itself are the last ones of its batch, also after relabelling. Series
// that only have the same names count like any other.
void Limiter::exempt_reports(const MetricBatch& batch, SteadyTime now) {
  auto sample = batch.samples.rbegin();
  for (const Sample& report : std::views::reverse(current_batch_facts().reports)) {
    if (sample == batch.samples.rend()) return;
    if (sample->series == report.series || store_.label(*sample->series, metric_name_label) ==
                                               store_.label(*report.series, metric_name_label))
      ledger_.exempt(*(sample++)->series, now);
  }
}

std::vector<AccountInfo> Limiter::largest_accounts() {
  const MutexLock lock(mutex_);
  std::vector<const Account*> all;
  for (const auto& [value, account] : ledger_.accounts()) all.push_back(&account);
  const size_t shown = std::min(all.size(), accounts_shown_max);
  std::ranges::partial_sort(
      all, all.begin() + static_cast<std::ptrdiff_t>(shown), std::greater(),
      [](const Account* account) { return std::pair(account->series_over, account->series); });
  std::vector<AccountInfo> largest;
  for (const Account* account : std::span(all).first(shown)) {
    const bool is_over = account->series_over > 0;
    largest.push_back({account->value, account->series_max - ledger_.places_in(*account).unused,
                       account->series_max, account->series_over,
                       is_over ? account->offender.metric() : "",
                       is_over ? account->offender.label() : ""});
  }
  return largest;
}

// Only a node that gets samples needs to know the series that other nodes have admitted.
void Limiter::join_copies() {
  if (copies_ == nullptr) return;
  const uint64_t news = copies_->news_of(id_);
  if (std::exchange(joined_news_, news) == news) return;
  std::vector<Note> notes;
  for (const std::string& row : copies_->texts_of(id_)) read_notes(row, notes);
  add_places(notes, now_ms());
}

bool Limiter::restore(std::span<const Note> notes, int64_t until_ms) {
  const MutexLock lock(mutex_);
  return add_places(notes, until_ms);
}

// A series may have had samples after it was saved, until the next save was due.
bool Limiter::add_places(std::span<const Note> notes, int64_t until_ms) {
  const SteadyTime now = clock_.steady();
  std::vector<Ledger::Stored> texts;
  for (const auto& [time_ms, places] : notes) {
    const int64_t idle_ms = until_ms - time_ms - save_interval() / 1ms;
    texts.push_back({places, now - std::clamp<int64_t>(idle_ms, 0, note_age_max / 1ms) * 1ms});
  }
  is_stored_ = false;
  const bool is_whole = ledger_.restore(texts);
  ledger_.release_idle(now - stale_after_, now);
  return is_whole;
}

// The writer's queue outlasts the process, so the admitted series are stored too. A disk failure
// refuses no series, since the budget holds for as long as the process lives.
void Limiter::store_new_places() {
  std::string places = ledger_.new_places();
  if (places.empty()) return;
  const std::string note = Note{now_ms(), std::move(places)}.encode();
  append_note(note);
  if (!copy_further(note)) copy_all(note_of_all());
}

void Limiter::append_note(const std::string& note) {
  if (!file_.append(note)) is_stored_ = false;
  if (later_notes_) *later_notes_ += note;
}

void Limiter::copy_all(const std::string& note) {
  if (copies_ != nullptr) return copies_->replace(id_, note, stale_after_ + 2 * save_interval());
  if (!shares_targets_) return;
  told_bytes_ = note.size();
  if (told_bytes_ <= told_bytes_max) peers_->replace(passed_id_, note, MovedSeries::age_max);
}

// Appends to the copy of the state on other nodes. Returns false if there is no such copy.
bool Limiter::copy_further(const std::string& note) {
  if (copies_ != nullptr) return copies_->append(id_, note);
  if (!shares_targets_) return true;
  told_bytes_ += note.size();
  return told_bytes_ > told_bytes_max || peers_->append(passed_id_, note);
}

// A node without targets reads its peers' updates too, to be ready for its first target.
bool Limiter::has_news_of_peers() {
  const MutexLock lock(mutex_);
  return peers_ != nullptr && clock_.steady() >= next_reading_ &&
         peers_->news_of(passed_id_) != read_news_;
}

void Limiter::read_news_of_peers() {
  MutexLock lock(mutex_);
  read_news_ = peers_->news_of(passed_id_);
  const int64_t since_ms = moved_since_ms();
  lock.unlock();
  MovedSeries::Index index = MovedSeries::read(peers_->texts_of(passed_id_), since_ms);
  lock.lock();
  next_reading_ = clock_.steady() + std::ssize(index.places) * pause_per_read_place;
  moved_.set_index(std::move(index));
}

int64_t Limiter::moved_since_ms() const {
  return now_ms() - std::min(stale_after_, MovedSeries::age_max) / 1ms;
}

Ledger::MoveTest Limiter::move_test() {
  const BatchFacts& facts = current_batch_facts();
  if (!shares_targets_ || !is_enforced_ || !facts.is_shared || facts.reports.empty()) return {};
  using enum MovedSeries::Target;
  const int64_t time_ms = facts.reports.front().timestamp_ms;
  return [this, time_ms, target = has_arrived(facts) ? arrived : known](uint64_t hash) {
    mutex_.assume_held();
    return moved_.end(hash, target, time_ms);
  };
}

std::string Limiter::note_of_all() {
  return Note{now_ms(), ledger_.places(clock_.steady())}.encode();
}

Duration Limiter::save_interval() const {
  return std::clamp<Duration>(stale_after_ / 8, 1s, save_interval_max);
}

bool Limiter::needs_saving() {
  const MutexLock lock(mutex_);
  return !is_stored_ || (taken_ >= saved_ && clock_.steady() - save_interval() >= saved_);
}

Result<> Limiter::save() {
  MutexLock lock(mutex_);
  const std::string note = note_of_all();
  // A node that gets no samples has nothing to tell its peers.
  if (taken_ >= saved_ && taken_ != SteadyTime::min()) copy_all(note);
  saved_ = clock_.steady();
  is_stored_ = true;
  later_notes_.emplace();
  lock.unlock();
  Result<> saved = file_.begin_rewrite(note);
  lock.lock();
  if (saved) saved = file_.finish_rewrite(*later_notes_);
  later_notes_.reset();
  if (!saved) is_stored_ = false;
  return saved;
}

}  // namespace alloy::prometheus::budget
