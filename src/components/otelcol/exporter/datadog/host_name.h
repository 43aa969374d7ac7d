// Determines the name of this machine in Datadog.
#pragma once

#include <string>

#include "base/mutex.h"
#include "component/component.h"

namespace alloy::otelcol::exporter_datadog {

// The class is thread-safe.
class HostName {
 public:
  // Uses `name` if it is given. An AWS machine is named by its id, if found within the timeout.
  HostName(std::string name, Duration detection_timeout, const Options& component)
      : name_(std::move(name)), timeout_(detection_timeout), component_(component) {}

  Task<std::string> get(StopToken stop);

 private:
  Task<std::string> find(StopToken stop) const;

  Mutex mutex_;
  std::string name_ GUARDED_BY(mutex_);
  const Duration timeout_;
  const Options& component_;
};

}  // namespace alloy::otelcol::exporter_datadog
