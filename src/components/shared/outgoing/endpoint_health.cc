#include "components/shared/outgoing/endpoint_health.h"

#include <utility>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

constexpr Duration health_interval = 5s;
// An endpoint that is only busy fails and recovers many times a second.
constexpr Duration warning_interval = 10s;
// Fewer failures in a row may well be about a single request.
constexpr size_t outage_failures_min = 3;

// Tells whether a final refusal is about the data, so that other data may well be taken.
bool is_about_data(const Answer& answer) { return answer.status == 400 || answer.is_too_large; }

}  // namespace

EndpointHealth::EndpointHealth(Clock& clock, Logger logger, std::shared_ptr<Outages> outages)
    : clock_(clock),
      logger_(std::move(logger)),
      outages_(outages ? std::move(outages)
                       : std::make_shared<Outages>([](const std::string&) {})) {}

EndpointHealth::Way EndpointHealth::way() const {
  const MutexLock lock(mutex_);
  return {transport_, changed_.get_token()};
}

StopToken EndpointHealth::recovery() const {
  const MutexLock lock(mutex_);
  return recovered_.get_token();
}

void EndpointHealth::set_transport(std::shared_ptr<const Transport> transport) {
  {
    const MutexLock lock(mutex_);
    // The old one goes outside the lock: its metrics take the registry's.
    std::swap(transport_, transport);
    failure_.reset();
  }
  outages_->ended(this);
  end_pauses();
}

void EndpointHealth::end_pauses() {
  MutexLock lock(mutex_);
  StopSource changed = std::exchange(changed_, StopSource());
  lock.unlock();
  changed.request_stop();
}

void EndpointHealth::note(const Answer& answer, const Transport& transport) {
  const bool is_delivered = answer.verdict == Answer::Verdict::delivered;
  const bool has_failed = answer.verdict == Answer::Verdict::try_again;
  const SteadyTime now = clock_.steady();
  MutexLock lock(mutex_);
  if (is_delivered) delivered_at_ = now;
  // A late failure says nothing about the transport that has replaced this one.
  if (&transport != transport_.get()) return;
  failure_ = has_failed ? std::optional(answer.error) : std::nullopt;
  if (has_failed) ++failures_;
  StopSource recovered(std::nostopstate);
  if (is_delivered && std::exchange(failures_, 0) >= outage_failures_min)
    recovered = std::exchange(recovered_, StopSource());
  const bool warns = has_failed && !has_warned_ && now >= quiet_until_;
  if (warns) quiet_until_ = now + warning_interval;
  const bool has_recovered = is_delivered && has_warned_;
  has_warned_ = warns || (has_warned_ && !is_delivered);
  const bool gives_up = has_failed && retry_until_ && now >= *retry_until_;
  has_given_up_ |= gives_up;
  lock.unlock();
  if (gives_up) end_pauses();
  recovered.request_stop();
  if (is_delivered || (!has_failed && is_about_data(answer))) {
    outages_->ended(this);
  } else {
    outages_->failed(this, transport.shown_url, answer.error, now);
  }
  if (has_recovered) logger_.info("the endpoint takes data again", {{"url", transport.shown_url}});
  if (!has_failed) return;
  failed_.notify();
  logger_.log(warns ? LogLevel::warn : LogLevel::debug, transport.retry_message,
              {{"url", transport.shown_url}, {"err", answer.error}});
}

Task<> EndpointHealth::watch(std::function<std::optional<uint64_t>()> waiting, StopToken stop) {
  const auto failure = [this] {
    const MutexLock lock(mutex_);
    return failure_;
  };
  while (co_await failed_.wait(stop) != Wake::stopped) {
    while (is_failing() && co_await clock_.sleep(health_interval, stop) == Wake::elapsed) {
      const auto items = waiting();
      const auto error = failure();
      if (!items || !error) break;
      const auto transport = way().transport;
      outages_->failed(this, transport->shown_url, *error, clock_.steady(),
                       fmt::format("{} {}", *items, transport->items_name));
      if (!is_failing()) outages_->ended(this);  // It has recovered just now.
    }
  }
}

bool EndpointHealth::is_failing() const {
  const MutexLock lock(mutex_);
  return failure_.has_value();
}

SteadyTime EndpointHealth::delivered_at() const {
  const MutexLock lock(mutex_);
  return delivered_at_;
}

void EndpointHealth::hurry(SteadyTime retry_until, SteadyTime attempts_until) {
  {
    const MutexLock lock(mutex_);
    retry_until_ = retry_until;
    attempts_until_ = attempts_until;
    has_given_up_ = failure_ && clock_.steady() >= retry_until;
  }
  end_pauses();
}

bool EndpointHealth::is_in_hurry() const {
  const MutexLock lock(mutex_);
  return retry_until_.has_value();
}

bool EndpointHealth::has_given_up() const {
  const MutexLock lock(mutex_);
  return has_given_up_ || (retry_until_ && clock_.steady() >= attempts_until_);
}

void EndpointHealth::reset() {
  {
    const MutexLock lock(mutex_);
    failure_.reset();
    retry_until_.reset();
    has_given_up_ = false;
  }
  outages_->ended(this);
}

}  // namespace alloy::outgoing
