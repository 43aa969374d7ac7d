#include "components/shared/kubernetes/api/api_health.h"

#include "component/component.h"

namespace alloy::kubernetes {

ApiHealth::ApiHealth(ComponentHost& host)
    : report_([&host](const std::string& problem) {
        problem.empty() ? host.set_health(HealthState::healthy, "") : host.set_outage(problem);
      }) {}

void ApiHealth::fail(const void* reader, std::string problem) {
  const MutexLock lock(mutex_);
  if (own_.empty()) report_(problem);
  problems_.insert_or_assign(reader, std::move(problem));
}

void ApiHealth::recover(const void* reader) {
  const MutexLock lock(mutex_);
  if (problems_.erase(reader) == 0 || !own_.empty()) return;
  report_(problems_.empty() ? own_ : problems_.begin()->second);
}

void ApiHealth::set_own(std::string problem) {
  const MutexLock lock(mutex_);
  own_ = std::move(problem);
  report_(own_.empty() && !problems_.empty() ? problems_.begin()->second : own_);
}

}  // namespace alloy::kubernetes
