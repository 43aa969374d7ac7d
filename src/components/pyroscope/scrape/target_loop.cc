#include "components/pyroscope/scrape/target_loop.h"

#include <algorithm>
#include <xxhash.h>

#include <fmt/format.h>

#include "base/text.h"
#include "components/pyroscope/scrape/profile_check.h"
#include "services/cluster/cluster_key.h"

namespace alloy::pyroscope::scrape {
namespace {

bool counts_from_start(const ProfileTarget& target) {
  constexpr std::string_view names[] = {"memory", "mutex", "block"};
  return !target.has_own_differences && std::ranges::find(names, target.name()) != std::end(names);
}

}  // namespace

void count_skipped_scrapes(MetricRegistry& metrics, ShedScrapes& shed, Duration interval,
                           size_t scrapes) {
  metrics
      .counter("alloy_scrapes_shed_total",
               "Scrapes left out as a whole because the program was overloaded or short of memory.",
               flow::lost(flow::profiles), {{"reason", "memory"}})
      .add(static_cast<double>(scrapes));
  shed.count(ShedReason::memory, interval, scrapes);
}

TargetLoop::TargetLoop(Environment environment, ProfileTarget target,
                       std::shared_ptr<const LoopSettings> settings)
    : environment_(environment), target_(std::move(target)), settings_(std::move(settings)) {
  status_.url = target_.url;
  status_.labels = target_.all_labels;
}

void TargetLoop::update(std::shared_ptr<const LoopSettings> settings) {
  const MutexLock lock(mutex_);
  if (settings_->interval != settings->interval) pause_stop_.request_stop();
  settings_ = std::move(settings);
}

std::shared_ptr<const LoopSettings> TargetLoop::settings() const {
  const MutexLock lock(mutex_);
  return settings_;
}

TargetStatus TargetLoop::status() const {
  const MutexLock lock(mutex_);
  TargetStatus status = status_;
  status.job = settings_->job;
  return status;
}

// Each target has its own offset in the interval, which spreads the scrapes.
Duration TargetLoop::first_pause(Duration interval) const {
  const std::string key = target_.key();
  const auto length = static_cast<uint64_t>(interval.count());
  const uint64_t place = XXH3_64bits(key.data(), key.size()) % length;
  const auto now =
      static_cast<uint64_t>(environment_.clock.wall().time_since_epoch().count()) % length;
  return Duration(static_cast<int64_t>((place + length - now) % length));
}

// Waits until the next scrape is due, which is recalculated if the interval changes.
Task<> TargetLoop::wait(SteadyTime* next, StopToken ended) {
  Clock& clock = environment_.clock;
  while (!ended.stop_requested()) {
    StopSource pause_stop;
    Duration interval;
    {
      const MutexLock lock(mutex_);
      pause_stop_ = pause_stop;
      interval = settings_->interval;
    }
    if (std::exchange(interval_, interval) != interval) {
      *next = clock.steady() + first_pause(interval);
    }
    const std::stop_callback on_end(ended, [pause_stop]() mutable { pause_stop.request_stop(); });
    const Duration pause = *next - clock.steady();
    if (pause <= 0s) co_return;
    if (co_await clock.sleep(pause, pause_stop.get_token()) == Wake::elapsed) co_return;
  }
}

Task<> TargetLoop::run(std::shared_ptr<TargetLoop> self, StopToken stop) {
  // Either of the two tokens ends the loop, and the request that is under way.
  const std::stop_callback on_stop(stop, [self] { self->stop_.request_stop(); });
  const StopToken ended = self->stop_.get_token();
  Clock& clock = self->environment_.clock;
  SteadyTime next{};
  while (true) {
    co_await self->wait(&next, ended);
    if (ended.stop_requested()) co_return;
    const auto settings = self->settings();
    const WallTime begun = clock.wall();
    const SteadyTime start = clock.steady();
    const auto result = co_await self->scrape(settings, ended);
    if (ended.stop_requested()) co_return;
    self->note(result, begun, clock.steady() - start);
    // After a long scrape, missed scrapes are skipped and the schedule stays the same.
    next += settings->interval;
    const SteadyTime now = clock.steady();
    if (next < now) next += settings->interval * ((now - next) / settings->interval + 1);
  }
}

Task<Result<>> TargetLoop::scrape(std::shared_ptr<const LoopSettings> settings, StopToken stop) {
  CO_TRY(skip_from(MemoryLevel::over));
  // A target that profiles during the request gets the interval minus one second as extra time.
  const Duration timeout =
      settings->timeout + (target_.measuring > 0s ? settings->interval - 1s : 0s);
  const auto response = co_await settings->client->fetch(
      {.url = target_.url, .timeout = timeout, .decoding = net::Decoding::none}, std::move(stop));
  if (!response) {
    const bool is_late = response.error().kind() == ErrorKind::timeout;
    co_return fail(is_late ? "context deadline exceeded" : response.error().message());
  }
  if (!response->is_success()) {
    const std::string_view said = trim(response->body);
    co_return fail(fmt::format("server returned HTTP status ({}) {}", response->status,
                               said.empty() ? response->status_line : abridged(said)));
  }
  if (response->body.empty()) co_return fail(fmt::format("empty {} profile", target_.name()));
  CO_TRY(check_profile(response->body, response->headers.get("Content-Type")));
  {
    const MutexLock lock(mutex_);
    status_.last_bytes = response->body.size();
  }
  // A target that profiles for a duration already returns a delta, so nothing is subtracted here.
  if (!counts_from_start(target_) || target_.measuring > 0s) co_return pass_on(response->body);
  co_return co_await run_blocking(environment_.calculating,
                                  [&] { return subtract_and_pass_on(response->body); });
}

Result<> TargetLoop::skip_from(MemoryLevel level) {
  if (environment_.memory == nullptr || !environment_.memory->is_at_least(level)) return {};
  count_skipped_scrapes(environment_.metrics, environment_.shed, settings()->interval, 1);
  return fail("the scrape is skipped, because memory is short");
}

Result<> TargetLoop::subtract_and_pass_on(std::string_view profile) {
  // The totals of a profile stay in memory. Large ones must not keep pushed data out for ever.
  constexpr size_t small_bytes_max = 32 << 10;
  if (!difference_.has_begun())
    TRY(skip_from(profile.size() > small_bytes_max ? MemoryLevel::tight : MemoryLevel::full));
  TRY(const auto difference, difference_.take(profile));
  return difference ? pass_on(*difference) : Result<>();
}

Result<> TargetLoop::pass_on(std::string_view profile) {
  LabelBuilder labels;
  labels.reset(target_.labels.labels());
  // The profile is already a delta, so Pyroscope must not compute one again.
  if (counts_from_start(target_)) labels.set("__delta__", "false");
  const RawProfile raw{.id = {}, .encoded = profile};
  const Result<> passed =
      environment_.receivers.receive({.labels = labels.labels(), .profiles = {&raw, 1}});
  if (!passed) environment_.dropped.add();
  return passed;
}

cluster::TargetCost TargetLoop::cost(const ClusterView& view) const {
  const MutexLock lock(mutex_);
  return {
      .key = cluster_key(target_.discovered),
      .zone = std::string(view.zone_of(target_.discovered)),
      .name = fmt::format("{} {}", settings_->job, target_.discovered.get("__address__")),
      .load = status_.last_bytes == 0 ? 0 : load_of_bytes(status_.last_bytes, settings_->interval),
      .is_pending = status_.health == "unknown"};
}

void TargetLoop::note(const Result<>& result, WallTime begun, Duration took) {
  if (!result) {
    environment_.logger.error("fetch profile failed",
                              {{"target", target_.url}, {"err", result.error()}});
  }
  const MutexLock lock(mutex_);
  status_.health = result ? "up" : "down";
  status_.last_error = result ? "" : result.error().message();
  status_.last_scrape = begun;
  status_.last_duration = took;
}

}  // namespace alloy::pyroscope::scrape
