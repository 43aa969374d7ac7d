#include "services/live_debugging.h"

#include <algorithm>

namespace alloy {

std::string_view name_of(LiveDataType type) {
  switch (type) {
    case LiveDataType::target:
      return "target";
    case LiveDataType::prometheus_metric:
      return "prometheus_metric";
    case LiveDataType::loki_log:
      return "loki_log";
    case LiveDataType::otel_metric:
      return "otel_metric";
    case LiveDataType::otel_log:
      return "otel_log";
    case LiveDataType::otel_trace:
      return "otel_trace";
  }
  return "";
}

bool LiveDebugging::Channel::has_watcher(LiveInterest least) const {
  if (debugging_ == nullptr || debugging_->watchers_count_ == 0) return false;
  const MutexLock lock(debugging_->mutex_);
  const auto [first, last] = debugging_->watchers_.equal_range(id_);
  return std::any_of(first, last, [&](const auto& at) { return at.second.interest >= least; });
}

void LiveDebugging::Channel::publish(const LiveData& data) const {
  if (debugging_ == nullptr) return;
  const MutexLock lock(debugging_->mutex_);
  const auto [first, last] = debugging_->watchers_.equal_range(id_);
  for (auto at = first; at != last; ++at) at->second.callback(data);
}

std::shared_ptr<void> LiveDebugging::watch(std::string_view global_id, LiveInterest interest,
                                           Callback callback) {
  const MutexLock lock(mutex_);
  const auto place = watchers_.emplace(global_id, Watcher{interest, std::move(callback)});
  ++watchers_count_;
  return std::shared_ptr<void>(&place->second, [this, place](void*) {
    const MutexLock end(mutex_);
    watchers_.erase(place);
    --watchers_count_;
  });
}

}  // namespace alloy
