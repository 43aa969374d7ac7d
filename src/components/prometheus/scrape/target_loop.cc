// Runs the cycle of one target: it waits, fetches, parses, passes samples on and reports.
#include "components/prometheus/scrape/target_loop.h"

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/scrape/fetch_once.h"
#include "components/prometheus/scrape/protocols.h"
#include "components/prometheus/scrape/report_metrics.h"

namespace alloy::prometheus::scrape {

namespace {

// Timestamps are moved by up to this much to lie exactly an interval apart, which compresses well.
constexpr Duration alignment_max = 2ms;
// Series go stale once their target is gone for two intervals plus 1/grace_divisor of one.
constexpr int grace_divisor = 10;

// Metadata is passed on once more from time to time, for receivers that are new.
constexpr Duration metadata_interval = 1min;

size_t count_reports(const LoopSettings& settings) {
  return settings.extra_metrics ? report_count_extra : report_count_plain;
}

// Clocks are not read at exactly the same time.
constexpr Duration place_tolerance = 50ms;

double in_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

struct TargetLoop::Reports {
  bool is_up = false;
  Duration duration{};
  IngestCounts counts;
  double body_size = 0;
};

TargetLoop::TargetLoop(LoopEnvironment& environment, ScrapeTarget target,
                       std::shared_ptr<const LoopSettings> settings)
    : environment_(environment),
      labels_(target.public_labels),
      ingest_(environment.store, target.public_labels) {
  ingest_.set_memory(environment.memory);
  ingest_.set_receivers(&environment.receivers);
  update(std::move(target), std::move(settings));
}

TargetLoop::~TargetLoop() {
  if (environment_.gate != nullptr) environment_.gate->set_series(turn_, 0);
}

void TargetLoop::update(ScrapeTarget target, std::shared_ptr<const LoopSettings> settings) {
  const MutexLock lock(mutex_);
  current_ = std::make_shared<const Current>(std::move(target), std::move(settings));
  ++updates_;
  wait_stop_.request_stop();
}

void TargetLoop::end(Ending ending) {
  const MutexLock lock(mutex_);
  ending_ = ending;
  wait_stop_.request_stop();
}

bool TargetLoop::is_handed_over() const {
  const MutexLock lock(mutex_);
  return ending_ == Ending::handed_over;
}

bool TargetLoop::is_silent() const {
  const MutexLock lock(mutex_);
  return ending_ == Ending::silent;
}

void TargetLoop::interrupt() {
  const MutexLock lock(mutex_);
  wait_stop_.request_stop();
}

std::shared_ptr<const TargetLoop::Current> TargetLoop::current() const {
  const MutexLock lock(mutex_);
  return current_;
}

TargetStatus TargetLoop::status() const {
  const MutexLock lock(mutex_);
  TargetStatus status = status_;
  status.url = current_->target.url;
  status.labels = labels_;
  status.discovered = current_->target.discovered;
  status.interval = current_->target.interval;
  return status;
}

void TargetLoop::add_to(TargetCounts& counts) const {
  const MutexLock lock(mutex_);
  const bool is_down = status_.health == "down";
  ++(is_down ? counts.down : status_.health == "up" ? counts.up : counts.unknown);
  if (is_down && counts.error.empty()) counts.error = status_.last_error;
}

FetchTarget TargetLoop::fetch_for_show() const {
  const FetchServices services{environment_.store, environment_.clock, environment_.memory};
  return [now = current(), services](StopToken stop) {
    return fetch_once(now->target, now->settings, services, std::move(stop));
  };
}

// A target is first scraped at its offset in the interval, while this node owns it.
SteadyTime TargetLoop::first_scrape_time(const ScrapeTarget& target) const {
  const WallTime now = environment_.clock.wall();
  // If ownership has just begun, the scrape due at its start is ours even if it is slightly late.
  const WallTime begin = target.term.from > now - target.interval ? target.term.from : now;
  return environment_.clock.steady() + (target.first_due(begin) - now);
}

// Returns the exact time of a scrape. The old and the new owner of a target must calculate the same
// time.
WallTime TargetLoop::due_time(const ScrapeTarget& target, SteadyTime next) const {
  const WallTime about = environment_.clock.wall() + (next - environment_.clock.steady());
  const Duration tolerance = std::min(place_tolerance, target.interval / 10);
  const WallTime place = target.first_due(about - tolerance);
  return place <= about + tolerance ? place : about;
}

std::optional<SteadyTime> TargetLoop::next_turn() {
  const MutexLock lock(mutex_);
  wait_stop_ = StopSource(std::nostopstate);
  if (ending_ == Ending::silent) return std::nullopt;
  is_gone_ = ending_ == Ending::with_markers;
  if (is_gone_) {
    if (is_marked_ || !last_start_) return std::nullopt;
    return next_ + interval_ + interval_ / grace_divisor;
  }
  const ScrapeTarget& target = current_->target;
  if (updates_seen_ != updates_) {
    updates_seen_ = updates_;
    const bool has_begun = last_start_.has_value();
    const SteadyTime first = first_scrape_time(target);
    if (is_past_term_ || interval_ != target.interval) {
      // Downstream components expect the scrape that is already due, and learn the new interval
      // from it.
      const bool keeps_due = has_begun && !is_past_term_ && next_ + interval_ / 2 < first;
      new_place_ = keeps_due ? std::optional(first) : std::nullopt;
      if (!keeps_due) next_ = first;
      interval_ = target.interval;
      intervals_ = nullptr;
      aligned_.reset();
    } else if (!has_begun && (first < next_ || due_time(target, next_) < target.term.from)) {
      next_ = first;
    }
  }
  const bool is_bounded = target.term.until != WallTime::max();
  is_past_term_ = is_bounded && due_time(target, next_) >= target.term.until;
  if (ending_ && (!is_bounded || is_past_term_)) return std::nullopt;
  return is_past_term_ ? SteadyTime::max() : next_;
}

bool TargetLoop::is_missed() const {
  const Clock& clock = environment_.clock;
  return current()->target.is_missed(clock.wall(), clock.steady() - next_);
}

Task<> TargetLoop::take_turn() {
  if (is_gone_) co_return mark_gone();
  if (co_await scrape_if_admitted() == Turn::interrupted) co_return;
  if (new_place_) aligned_.reset();
  next_ = std::exchange(new_place_, std::nullopt).value_or(next_ + interval_);
  // Scrapes that could not start in time are skipped.
  if (const SteadyTime now = environment_.clock.steady(); next_ < now) {
    next_ += (now - next_) / interval_ * interval_;
  }
}

// Scrapes as soon as there is time and memory for it. A scrape that has to wait until the next one
// is due is skipped. It writes nothing, not even `up`, as the target's state is unknown.
Task<TargetLoop::Turn> TargetLoop::scrape_if_admitted() {
  if (is_missed()) co_return Turn::left_out;
  ScrapeGate* gate = environment_.gate;
  if (gate == nullptr) {
    co_await scrape();
    co_return Turn::taken;
  }
  turn_.interval = interval_;
  if (gate->must_give_way(turn_)) give_up_series();
  turn_.needs_memory = ingest_.cache().size() == 0;
  if (!gate->try_to_enter(turn_)) {
    if (const Turn turn = co_await wait_at_gate(); turn != Turn::taken) co_return turn;
  }
  if (!is_missed() && !is_stopped()) co_await scrape();
  gate->set_series(turn_, ingest_.cache().size());
  gate->leave(turn_);
  co_return Turn::taken;
}

Task<TargetLoop::Turn> TargetLoop::wait_at_gate() {
  const SteadyTime now = environment_.clock.steady();
  const SteadyTime until = next_ + ((now - next_) / interval_ + 1) * interval_;
  const auto verdict = co_await environment_.gate->enter(&turn_, until, begin_waiting());
  if (verdict == ScrapeGate::Verdict::admitted) co_return Turn::taken;
  if (verdict == ScrapeGate::Verdict::interrupted) co_return Turn::interrupted;
  shed(verdict == ScrapeGate::Verdict::no_memory ? ShedReason::memory : ShedReason::overload);
  co_return Turn::left_out;
}

// Any change of the target ends the wait.
StopToken TargetLoop::begin_waiting() {
  const MutexLock lock(mutex_);
  wait_stop_ = StopSource();
  if (is_stopped()) wait_stop_.request_stop();
  return wait_stop_.get_token();
}

void TargetLoop::shed(ShedReason reason) {
  environment_.metrics.count_shed(reason);
  environment_.shed.count(reason, interval_);
}

// Frees the target's series. It then waits for memory like a new target, and its next scrape can't
// tell which series are new.
void TargetLoop::give_up_series() {
  ingest_.forget_all();
  succeeded_ms_ = 0;
  known_body_bytes_ = 0;
  if (environment_.gate != nullptr) environment_.gate->set_series(turn_, 0);
}

// Returns the samples' timestamp: now, or the scheduled time if that is nearly the same.
int64_t TargetLoop::next_timestamp(Duration interval) {
  const WallTime now = environment_.clock.wall();
  if (!aligned_) {
    aligned_ = now;
  } else {
    const Duration tolerance = std::min(alignment_max, interval / 100);
    const auto intervals = (now - *aligned_ + interval / 2) / interval;
    const WallTime due = *aligned_ + intervals * interval;
    const Duration late = now - due;
    aligned_ = due;
    if (late >= -tolerance && late <= tolerance) return to_unix_milliseconds(due);
  }
  return to_unix_milliseconds(now);
}

Task<> TargetLoop::scrape() {
  const std::shared_ptr<const Current> held = current();
  const Current& now = *held;
  const SteadyTime start = environment_.clock.steady();
  if (last_start_) {
    if (intervals_ == nullptr) intervals_ = &environment_.metrics.intervals(interval_);
    intervals_->observe(in_seconds(start - *last_start_));
  }
  last_start_ = start;
  const int64_t time_ms = next_timestamp(now.target.interval);
  const WallTime wall_start = environment_.clock.wall();

  auto body = environment_.buffers.bodies.borrow();
  Fetched fetched = co_await fetch(held, &*body);
  if (is_stopped() || is_silent()) co_return;
  if (has_new_tenant_.exchange(false)) {
    give_up_series();
    if (now.target.url != current()->target.url) co_return;  // It is the former tenant's page.
  }
  // Memory may have run out while this page was on its way.
  ScrapeGate* const gate = environment_.gate;
  if (fetched.lacks_memory || (gate != nullptr && gate->must_drop_page(turn_))) {
    // The cached series of all targets may leave no memory for any response, so they are freed
    // here.
    if (gate != nullptr && gate->has_many_series()) give_up_series();
    co_return shed(ShedReason::memory);
  }

  auto scratch = environment_.buffers.scratches.borrow();
  Reports reports{.body_size = fetched.body_size};
  ingest_.configure(now.settings->ingest);
  const bool repeats_metadata = is_metadata_due(*now.settings, start);
  if (repeats_metadata) ingest_.families().mark_untold();
  const Result<> result = ingest(*now.settings, *body, fetched, time_ms, *scratch, reports.counts);
  if (reports.counts.lacks_memory) {
    give_up_series();
    co_return shed(ShedReason::memory);
  }
  if (result && reports.counts.samples > 0) known_body_bytes_ = body->size();
  reports.is_up = result.has_value();
  reports.duration = environment_.clock.steady() - start;
  add_reports(now, time_ms, reports, *scratch);
  if (repeats_metadata) describe_reports(count_reports(*now.settings), scratch->metadata);
  // The cache keeps its series through an empty page as through a failure, so the next scrape can't
  // say which of them are new.
  const bool has_series = result && reports.counts.samples > 0;
  BatchFacts facts{.reports = std::span(scratch->samples).last(count_reports(*now.settings)),
                   .previous_scrape_ms = std::exchange(succeeded_ms_, has_series ? time_ms : 0),
                   .is_new_target = result && !std::exchange(has_succeeded_, true)};
  if (result && time_ms - facts.previous_scrape_ms < 2 * now.target.interval / 1ms)
    facts.added = scratch->added;
  pass_on(*scratch, facts);
  environment_.metrics.count_scrape(in_seconds(reports.duration), reports.counts);

  if (!result) report_failure(now, result.error().message());
  const MutexLock lock(mutex_);
  status_.health = result ? "up" : "down";
  status_.last_error = result ? std::string() : result.error().message();
  status_.last_scrape = wall_start;
  status_.last_duration = reports.duration;
  status_.series = ingest_.cache().size();
  status_.samples = reports.counts.samples;
  status_.samples_kept = reports.counts.after_relabeling;
  status_.series_added = reports.counts.series_added;
}

Result<> TargetLoop::ingest(const LoopSettings& settings, std::string& body, Fetched& fetched,
                            int64_t time_ms, IngestScratch& scratch, IngestCounts& counts) {
  scratch.clear();
  if (!fetched.result || body.empty()) {
    ingest_.read_nothing(time_ms, scratch);
    return fetched.result;
  }
  scratch.natives.clear();
  scratch.body_error.reset();
  std::string* text = &body;
  if (fetched.is_protobuf) {
    text = &scratch.rewritten;
    text->clear();
    fetched.format = wire::TextFormat::protobuf;
    const auto start_times =
        settings.ingest.zero_samples ? wire::StartTimes::as_lines : wire::StartTimes::ignored;
    if (auto written = wire::write_as_text(body, settings.native_histograms, *text, scratch.natives,
                                           start_times);
        !written) {
      scratch.body_error = std::move(written).error();
    }
  } else if (fetched.format == wire::TextFormat::prometheus) {
    wire::ExpositionParser::with_last_newline(body);
  }
  auto result = ingest_.read(*text, fetched.format, time_ms, scratch, counts);
  if (counts.duplicates > 0) {
    environment_.logger.warn(
        "Error on ingesting samples with different value but same timestamp",
        {{"target", status().url}, {"job", settings.job}, {"num_dropped", counts.duplicates}});
  }
  if (counts.inconvertible > 0) {
    environment_.logger.warn(
        "Error on converting classic histograms that contradict themselves",
        {{"target", status().url}, {"job", settings.job}, {"num_dropped", counts.inconvertible}});
  }
  if (counts.out_of_bounds > 0) {
    environment_.logger.warn(
        "Error on ingesting samples that are too old or are too far into the future",
        {{"target", status().url}, {"job", settings.job}, {"num_dropped", counts.out_of_bounds}});
  }
  return result;
}

void TargetLoop::add_reports(const Current& now, int64_t time_ms, const Reports& reports,
                             IngestScratch& scratch) {
  const double values[report_count_extra] = {
      reports.is_up ? 1.0 : 0.0,
      in_seconds(reports.duration),
      static_cast<double>(reports.counts.samples),
      static_cast<double>(reports.counts.after_relabeling),
      static_cast<double>(reports.counts.series_added),
      in_seconds(now.target.timeout),
      static_cast<double>(now.settings->ingest.sample_limit),
      reports.body_size,
  };
  const size_t count = count_reports(*now.settings);
  while (report_series_.size() < count)
    report_series_.push_back(ingest_.report_series(report_metrics[report_series_.size()].name));
  for (size_t i = 0; i < count; ++i) {
    scratch.samples.push_back({report_series_[i].get(), time_ms, values[i]});
  }
}

bool TargetLoop::is_metadata_due(const LoopSettings& settings, SteadyTime start) {
  if (!settings.ingest.honor_metadata || start < metadata_due_) return false;
  metadata_due_ = start + metadata_interval;
  return true;
}

void TargetLoop::describe_reports(size_t count, std::vector<SeriesMetadata>& metadata) const {
  for (size_t i = 0; i < count; ++i) {
    const ReportMetric& metric = report_metrics[i];
    metadata.push_back({report_series_[i].get(), {FamilyType::gauge, metric.help, metric.unit}});
  }
}

void TargetLoop::pass_on(IngestScratch& scratch, BatchFacts facts) {
  MetricBatch batch = scratch.batch();
  batch.source = this;
  const std::shared_ptr<const Current> now = current();
  std::optional<BatchTarget> target;
  if (now->settings->ingest.honor_metadata) target = now->target.describe(now->settings->scheme);
  facts.scrape_interval = now->target.interval;
  facts.is_shared = now->settings->is_shared;
  const BatchTargetScope scope(target ? &*target : nullptr, &scratch.types, facts);
  if (const auto passed = environment_.receivers.receive(batch); !passed) {
    environment_.logger.warn("failed to pass on samples",
                             {{"target", status().url}, {"err", passed.error()}});
  }
  ingest_.release();
}

// The log gets each reason once until it changes; the failure log gets everything.
void TargetLoop::report_failure(const Current& now, const std::string& error) {
  const bool is_news = status().last_error != error;
  environment_.logger.log(
      is_news ? LogLevel::warn : LogLevel::debug, "Scrape failed",
      {{"scrape_pool", now.settings->job}, {"target", now.target.url}, {"err", error}});
  if (now.settings->failure_log) {
    now.settings->failure_log->write(environment_.clock.wall(), now.settings->job, now.target.url,
                                     error);
  }
}

// Marks the series of a removed target as stale, as of when they were next due. This waits for a
// bit over two intervals, because the target may come back or move to another node.
void TargetLoop::mark_gone() {
  is_marked_ = true;
  if (has_new_tenant_) return;
  const Duration ago = environment_.clock.steady() - next_;
  const int64_t time_ms = to_unix_milliseconds(environment_.clock.wall() - ago);
  auto scratch = environment_.buffers.scratches.borrow();
  scratch->clear();
  ingest_.read_nothing(time_ms, *scratch);
  const size_t count = std::min(count_reports(*current()->settings), report_series_.size());
  for (size_t i = 0; i < count; ++i) {
    scratch->samples.push_back({report_series_[i].get(), time_ms, stale_marker()});
  }
  pass_on(*scratch, {.reports = std::span(scratch->samples).last(count)});
}

}  // namespace alloy::prometheus::scrape
