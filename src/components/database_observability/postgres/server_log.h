// Errors in the log of a PostgreSQL server, whose lines begin as
// log_line_prefix = '%m:%r:%u@%d:[%p]:%l:%e:%s:%v:%x:%c:%q%a' has it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "base/time/time_zone.h"
#include "components/database_observability/shared/entry.h"
#include "components/shared/counted_names.h"
#include "components/shared/exporter/metrics.h"
#include "signals/logs_receiver.h"

namespace alloy::database_observability::postgres {

struct LogLine {
  std::optional<WallTime> time;  // Unset if the line's time zone isn't the server's.
  std::string user;
  std::string database;
  std::string process;
  std::string state;     // SQLSTATE: "42601".
  std::string severity;  // For example "ERROR" or "STATEMENT".
  std::string message;
};
// Returns nothing if the line lacks the prefix, as the further lines of a message do.
std::optional<LogLine> read_log_line(std::string_view line, const TimeZone& zone);

// Receives log lines. The component exports it as logs_receiver. Thread-safe.
class ServerLog final : public LogsReceiver {
 public:
  ServerLog(std::string name, WallTime start) : name_(std::move(name)), start_(start) {}

  void configure(bool tells_errors);
  // Sets the server's log_timezone. Until then, this machine's zone is used.
  void set_time_zone(TimeZonePointer zone);
  Result<> receive(const LogBatch& batch) override;
  std::string capsule_display() const override { return name_; }

  void add_metrics(Metrics& out) const;
  // Returns the errors since the last call, with the statements that caused them.
  std::vector<Entry> take();
  // Returns how many errors were dropped for lack of room since the last call.
  size_t take_dropped_count();

 private:
  struct Problem {
    LogLine line;
    WallTime time;
  };

  void count(const LogLine& line) REQUIRES(mutex_);
  void finish(const Problem& problem, const std::string& statement) REQUIRES(mutex_);

  const std::string name_;
  const WallTime start_;  // Lines that are older belong to an earlier process.
  mutable Mutex mutex_;
  bool tells_errors_ GUARDED_BY(mutex_) = false;
  TimeZonePointer zone_ GUARDED_BY(mutex_) = TimeZone::local();
  uint64_t unreadable_ GUARDED_BY(mutex_) = 0;
  // These are limited, as anybody who reaches the server chooses the names, even without a
  // password.
  CountedNames<std::pair<std::string, std::string>> databases_and_users_{{"(others)", "(others)"},
                                                                         10'000};
  // The error counts by database, severity, SQLSTATE and user.
  std::map<std::array<std::string, 4>, uint64_t> counts_ GUARDED_BY(mutex_);
  // Errors whose statement is still missing, by process.
  std::map<std::string, Problem> open_ GUARDED_BY(mutex_);
  std::vector<Entry> entries_ GUARDED_BY(mutex_);
  size_t dropped_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::database_observability::postgres
