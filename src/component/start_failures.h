// Some components accept arguments although they can't listen as these say, because Grafana Alloy
// does. They note that here during update(), so that --config.on-failure=keep can refuse the load.
#pragma once

#include <map>
#include <string>

#include "base/mutex.h"
#include "component/component.h"

namespace alloy {

// A service that only exists with that flag. From any thread.
class StartFailures {
 public:
  static void note(const Options& component, Error why) {
    auto* const self = component.services.find<StartFailures>();
    if (self == nullptr) return;
    const MutexLock lock(self->mutex_);
    self->noted_.insert_or_assign(component.global_id(), std::move(why));
  }

  // Fails with what the component has noted since the last call.
  Result<> take(const std::string& global_id) {
    const MutexLock lock(mutex_);
    auto noted = noted_.extract(global_id);
    if (noted.empty()) return {};
    return std::unexpected(std::move(noted.mapped()));
  }

 private:
  Mutex mutex_;
  std::map<std::string, Error> noted_ GUARDED_BY(mutex_);
};

}  // namespace alloy
