// Tells what goes wrong at scrapes when it begins and when it changes, not every time again.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/log.h"
#include "base/mutex.h"

namespace alloy {

class Problems {
 public:
  explicit Problems(Logger logger) : logger_(std::move(logger)) {}

  // Records the result of a collector or server. Thread-safe.
  void note(std::string_view subject, const Result<>& result);

 private:
  const Logger logger_;
  Mutex mutex_;
  // The key is the subject.
  std::map<std::string, std::string, std::less<>> present_ GUARDED_BY(mutex_);
};

}  // namespace alloy
