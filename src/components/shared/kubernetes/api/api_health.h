// The health of a component that talks to the API server: it is unhealthy for as long as any of its
// watches or logs can't get through.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/mutex.h"

namespace alloy {
class ComponentHost;
}

namespace alloy::kubernetes {

// This class is thread-safe.
class ApiHealth {
 public:
  // Receives the current problem, or an empty string after recovery. It must not call ApiHealth.
  using Report = std::function<void(const std::string& problem)>;
  explicit ApiHealth(Report report) : report_(std::move(report)) {}
  explicit ApiHealth(ComponentHost& host);

  // `reader` identifies the watch or log stream, which must call recover() before it is destroyed.
  void fail(const void* reader, std::string problem);
  void recover(const void* reader);
  // Sets a problem of the component itself, which takes precedence; empty means none.
  void set_own(std::string problem);

 private:
  const Report report_;
  Mutex mutex_;
  std::map<const void*, std::string> problems_ GUARDED_BY(mutex_);
  std::string own_ GUARDED_BY(mutex_);
};

}  // namespace alloy::kubernetes
