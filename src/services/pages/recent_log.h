// Keeps the last lines of the program's log by component, to help find out why one misbehaves. The
// number of lines and bytes is limited.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/mutex.h"

namespace alloy::pages {

struct LogLine {
  WallTime time{};
  LogLevel level = LogLevel::info;
  std::string component;  // The component's global id; empty if no component logged the line.
  std::string text;       // The line as it was logged, but shortened.
};

class RecentLog {
 public:
  // Records the sink's lines for as long as this object lives.
  explicit RecentLog(LogSink& sink);

  // The last lines of a component, oldest first.
  std::vector<LogLine> of(std::string_view component) const;
  // The last warning or error of each component that had one since `since`.
  std::vector<LogLine> problems(WallTime since) const;

 private:
  void add(LogLevel level, WallTime time, std::string_view line);

  mutable Mutex mutex_;
  std::deque<LogLine> lines_ GUARDED_BY(mutex_);
  size_t bytes_ GUARDED_BY(mutex_) = 0;
  std::shared_ptr<void> listening_;
};

// The value of a field of a line in logfmt or JSON; empty without it.
std::string log_field(std::string_view line, std::string_view name);
// Returns the error field of a log line, or its message if it has none.
std::string cause_in(std::string_view line);
// Returns the line's message, followed by its error.
std::string summary_of(std::string_view line);

}  // namespace alloy::pages
