#include "components/shared/scraping/shed_scrapes.h"

#include <algorithm>

#include "component/component.h"

namespace alloy {
namespace {

// A skipped scrape is remembered for this many scrape intervals, and at least for remembered_min.
constexpr int intervals_remembered = 3;
constexpr Duration remembered_min = 30s;
constexpr Duration said_every = 1min;

std::string_view because(ShedReason reason) {
  return reason == ShedReason::memory ? "memory is short" : "there is more to scrape than time";
}

}  // namespace

std::string_view name_of(ShedReason reason) {
  return reason == ShedReason::memory ? "memory" : "overload";
}

ShedScrapes::ShedScrapes(const Logger& logger, Clock& clock, WakeSignal& wake)
    : logger_(logger), clock_(clock), wake_(wake) {}

void ShedScrapes::count(ShedReason reason, Duration interval, size_t scrapes) {
  const SteadyTime now = clock_.steady();
  uint64_t to_say = 0;
  bool is_news = false;
  {
    const MutexLock lock(mutex_);
    is_news = over_at_ <= now || reason_ != reason;
    over_at_ = std::max(over_at_, now + std::max(remembered_min, intervals_remembered * interval));
    reason_ = reason;
    unsaid_ += scrapes;
    if (said_at_ == SteadyTime() || now - said_at_ >= said_every) {
      to_say = std::exchange(unsaid_, 0);
      said_at_ = now;
    }
  }
  if (is_news) wake_.notify();
  if (to_say == 0) return;
  logger_.warn("Scrapes are left out", {{"reason", name_of(reason)}, {"count", to_say}});
}

SteadyTime ShedScrapes::report(ComponentHost& host) {
  const std::string problem = complaint();
  if (problem != reported_) {
    if (problem.empty()) host.set_health(HealthState::healthy, "all targets are scraped again");
    if (!problem.empty()) host.set_health(HealthState::unhealthy, problem);
    reported_ = problem;
  }
  return problem.empty() ? SteadyTime::max() : clock_.steady() + look_again;
}

std::string ShedScrapes::complaint() const {
  const MutexLock lock(mutex_);
  if (over_at_ <= clock_.steady()) return {};
  return "scrapes are left out: " + std::string(because(reason_));
}

}  // namespace alloy
