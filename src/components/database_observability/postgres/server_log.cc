#include "components/database_observability/postgres/server_log.h"

#include <array>

#include "base/contains.h"
#include "base/text.h"
#include "base/time/time_layout.h"
#include "components/database_observability/postgres/collectors.h"

namespace alloy::database_observability::postgres {
namespace {

// Log entries are dropped while the server can't be reached.
constexpr size_t entries_max = 10'000;
constexpr std::string_view digits = "0123456789";
constexpr std::array<std::string_view, 3> problems = {"ERROR", "FATAL", "PANIC"};
constexpr std::array<std::string_view, 9> severities = {
    "ERROR", "FATAL", "PANIC", "DETAIL", "STATEMENT", "HINT", "LOG", "WARNING", "CONTEXT"};

// The time that a line begins with: "2026-12-23 18:17:05.123 CET:".
std::optional<WallTime> read_time(std::string_view line, const TimeZone& zone) {
  static const TimeLayout layout("2006-01-02 15:04:05.000 MST");
  size_t end = line.find(':');
  for (int i = 0; i < 2 && end != line.npos; ++i) end = line.find(':', end + 1);
  const auto time = layout.parse(line.substr(0, end), zone, zone);
  if (!time || time->zone == ParsedTime::Zone::offset) return std::nullopt;
  return WallTime(std::chrono::nanoseconds(time->unix_nanoseconds()));
}

}  // namespace

std::optional<LogLine> read_log_line(std::string_view line, const TimeZone& zone) {
  // The process stands in brackets, behind a time and an address that have colons of their own; an
  // address may be "[local]".
  size_t open = line.find(":[");
  while (open != line.npos && !digits.contains(line.substr(open + 2, 1)))
    open = line.find(":[", open + 2);
  const size_t close = line.find("]:", open == line.npos ? line.size() : open);
  if (open == line.npos || close == line.npos) return std::nullopt;
  LogLine result{.time = read_time(line, zone),
                 .process = std::string(line.substr(open + 2, close - open - 2))};
  const std::string_view before = line.substr(0, open);
  const std::string_view who = before.substr(before.rfind(':') + 1);
  const size_t at = who.find('@');
  if (at == who.npos) return std::nullopt;
  result.user = who.substr(0, at);
  result.database = who.substr(at + 1);
  const std::string_view rest = line.substr(close + 2);  // The rest has the format %l:%e:%s:...
  const auto parts = split(rest, ':');
  if (parts.size() < 3 || parts[1].size() != 5) return std::nullopt;
  result.state = parts[1];
  // The application name before the message may contain anything, so search for the severity.
  for (const std::string_view severity : severities) {
    const size_t place = rest.find(std::string(severity) + ":  ");
    if (place == rest.npos) continue;
    result.severity = severity;
    result.message = rest.substr(place + severity.size() + 3);
    return result;
  }
  return std::nullopt;
}

void ServerLog::configure(bool tells_errors) {
  const MutexLock lock(mutex_);
  tells_errors_ = tells_errors;
}

void ServerLog::set_time_zone(TimeZonePointer zone) {
  const MutexLock lock(mutex_);
  zone_ = std::move(zone);
}

void ServerLog::count(const LogLine& line) {
  const auto [database, user] = databases_and_users_.of({line.database, line.user});
  ++counts_[{database, line.severity, line.state, user}];
}

void ServerLog::finish(const Problem& problem, const std::string& statement) {
  if (entries_.size() >= entries_max) {
    ++dropped_;
    return;
  }
  const LogLine& line = problem.line;
  entries_.push_back(Entry("error_message")
                         .add_bare("severity", line.severity)
                         .add_escaped("datname", line.database)
                         .add_bare("query_fingerprint", fingerprint_of(statement))
                         .add_escaped("user", line.user)
                         .add_bare("pid", line.process)
                         .add_bare("sqlstate", line.state)
                         .add_bare("sqlstate_class", line.state.substr(0, 2))
                         .at(problem.time));
}

Result<> ServerLog::receive(const LogBatch& batch) {
  const MutexLock lock(mutex_);
  for (const LogEntry& entry : batch.entries) {
    const auto line = read_log_line(entry.line, *zone_);
    // The source that reads the file may report old lines as new, so the time in the line counts.
    const WallTime read{std::chrono::nanoseconds(entry.timestamp_ns)};
    const WallTime time = line ? line->time.value_or(read) : read;
    if (time < start_) continue;
    if (!line) {
      const bool looks_like_one = std::ranges::any_of(problems, [&](std::string_view severity) {
        return entry.line.contains(std::string(severity) + ":  ");
      });
      if (looks_like_one) ++unreadable_;
      continue;
    }
    if (contains(problems, line->severity)) {
      count(*line);
      if (!tells_errors_) continue;
      // Some errors, such as refused connections, never get a STATEMENT line, so the table is
      // bounded.
      if (open_.size() >= entries_max) open_.clear();
      open_.insert_or_assign(line->process, Problem{*line, time});
    } else if (line->severity == "STATEMENT") {
      if (const auto found = open_.extract(line->process)) finish(found.mapped(), line->message);
    }
  }
  return {};
}

void ServerLog::add_metrics(Metrics& out) const {
  const MutexLock lock(mutex_);
  out.gauge("database_observability_logs_processing_enabled",
            "Whether logs processing (error-log capture) is enabled for this database instance.",
            {}, tells_errors_ ? 1 : 0);
  out.counter("database_observability_pg_error_log_parse_failures_total",
              "Number of log lines with errors that failed to parse", {},
              static_cast<double>(unreadable_));
  for (const auto& [key, count] : counts_)
    out.counter("database_observability_pg_errors_total",
                "Number of log lines with errors by severity and sql state code",
                {{"datname", key[0]},
                 {"severity", key[1]},
                 {"sqlstate", key[2]},
                 {"sqlstate_class", std::string_view(key[2]).substr(0, 2)},
                 {"user", key[3]}},
                static_cast<double>(count));
}

std::vector<Entry> ServerLog::take() {
  const MutexLock lock(mutex_);
  return std::exchange(entries_, {});
}

size_t ServerLog::take_dropped_count() {
  const MutexLock lock(mutex_);
  return std::exchange(dropped_, 0);
}

}  // namespace alloy::database_observability::postgres
