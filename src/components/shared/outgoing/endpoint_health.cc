#include "components/shared/outgoing/endpoint_health.h"

#include <utility>

#include <fmt/format.h>

namespace alloy::outgoing {
namespace {

constexpr Duration stall_time = 10s;
// An endpoint that is only busy fails and recovers many times a second.
constexpr Duration warning_interval = 10s;
// A refusal is forgotten after this time without data. Most scrape intervals are shorter.
constexpr Duration refusal_memory = 5min;

}  // namespace

EndpointHealth::EndpointHealth(Clock& clock, Logger logger, std::shared_ptr<Outages> outages)
    : clock_(clock),
      logger_(std::move(logger)),
      outages_(outages ? std::move(outages)
                       : std::make_shared<Outages>([](const Outages::Report&) {})) {}

void EndpointHealth::note(const Answer& answer, const Transport& transport) {
  MutexLock lock(mutex_);
  const bool is_taken = answer.verdict == Answer::Verdict::delivered;
  if (is_taken && !answer.is_dead_end) {
    const bool has_recovered = std::exchange(has_warned_, false);
    const bool was_in_trouble = trouble_since_.has_value();
    lock.unlock();
    if (was_in_trouble) reset();
    if (has_recovered)
      logger_.info("the endpoint takes data again", {{"url", transport.shown_url}});
    return;
  }
  const SteadyTime now = clock_.steady();
  const bool is_retried = answer.verdict == Answer::Verdict::try_again;
  if (!trouble_since_) trouble_since_ = now;
  if (!is_retried) refused_at_ = now;
  cause_ = is_taken ? "the queues behind it are full" : answer.error;
  const bool warns = is_retried && !has_warned_ && now >= quiet_until_;
  if (warns) quiet_until_ = now + warning_interval;
  has_warned_ |= warns;
  outages_->failed(this, transport.shown_url, cause_, now);
  lock.unlock();
  if (!is_retried) return;
  logger_.log(warns ? LogLevel::warn : LogLevel::debug, transport.retry_message,
              {{"url", transport.shown_url}, {"err", answer.error}});
}

void EndpointHealth::note_cause(std::string_view cause) {
  const MutexLock lock(mutex_);
  cause_ = cause;
}

void EndpointHealth::look(std::optional<uint64_t> waiting, const Transport& transport) {
  const SteadyTime now = clock_.steady();
  MutexLock lock(mutex_);
  if (waiting) {
    if (!trouble_since_) trouble_since_ = now;
    outages_->failed(this, transport.shown_url, cause_.empty() ? "there is no answer" : cause_, now,
                     fmt::format("{} {}", *waiting, transport.items_name));
  } else if (!refused_at_ || now - *refused_at_ >= refusal_memory) {
    lock.unlock();
    reset();
  }
}

bool EndpointHealth::may_name(const std::string& tenant) {
  const SteadyTime now = clock_.steady();
  const MutexLock lock(mutex_);
  std::erase_if(named_at_, [now](const auto& each) { return now - each.second >= refusal_memory; });
  return named_at_.emplace(tenant, now).second;
}

bool EndpointHealth::is_in_trouble() const {
  const MutexLock lock(mutex_);
  return trouble_since_.has_value();
}

bool EndpointHealth::is_stalled() const {
  const MutexLock lock(mutex_);
  return trouble_since_ && clock_.steady() - *trouble_since_ >= stall_time;
}

void EndpointHealth::reset() {
  const MutexLock lock(mutex_);
  trouble_since_.reset();
  refused_at_.reset();
  cause_.clear();
  outages_->ended(this);
}

}  // namespace alloy::outgoing
