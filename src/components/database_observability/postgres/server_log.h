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
  std::optional<WallTime> time;  // None if its zone is another one than the server's.
  std::string user;
  std::string database;
  std::string process;
  std::string state;     // SQLSTATE: "42601".
  std::string severity;  // "ERROR", "STATEMENT"
  std::string message;
};
// None if the line doesn't begin so: a message may have several lines.
std::optional<LogLine> read_log_line(std::string_view line, const TimeZone& zone);

// Receives log lines. The component exports it as logs_receiver. Thread-safe.
class ServerLog final : public LogsReceiver {
 public:
  ServerLog(std::string name, WallTime start) : name_(std::move(name)), start_(start) {}

  void configure(bool tells_errors);
  // That of the server's log_timezone; until it is known, this machine's.
  void set_time_zone(TimeZonePointer zone);
  Result<> receive(const LogBatch& batch) override;
  std::string capsule_display() const override { return name_; }

  void add_metrics(Metrics& out) const;
  // The errors since the last time, with the statements that made them.
  std::vector<Entry> take();
  // Returns how many further ones have found no room since the last call.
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
  // Anybody who reaches the server chooses these two names, even without a password.
  CountedNames<std::pair<std::string, std::string>> databases_and_users_{{"(others)", "(others)"},
                                                                         10'000};
  // Database, severity, state, user.
  std::map<std::array<std::string, 4>, uint64_t> counts_ GUARDED_BY(mutex_);
  // Errors whose statement is still missing, by process.
  std::map<std::string, Problem> open_ GUARDED_BY(mutex_);
  std::vector<Entry> entries_ GUARDED_BY(mutex_);
  size_t dropped_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy::database_observability::postgres
