// Logs a scrape problem as an error when it first occurs or changes, instead of at every scrape.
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
  // Maps each collector or server to its current error message.
  std::map<std::string, std::string, std::less<>> present_ GUARDED_BY(mutex_);
};

}  // namespace alloy
