#include "components/database_observability/postgres/server_log.h"

#include <doctest/doctest.h>

namespace alloy::database_observability::postgres {
namespace {

constexpr const char* start =
    "2026-12-23 18:17:05.123 UTC:127.0.0.1(50884):app@shop:[10788]:4:23505:2026-12-23 18:16:52 "
    "UTC:5/6:0:6589f1a4.2a24:shopfront";

TEST_CASE("errors in the log of PostgreSQL are counted by what they are") {
  ServerLog log("x", WallTime{});
  const std::string error = std::string(start) + "ERROR:  duplicate key value";
  const std::string detail = std::string(start) + "DETAIL:  Key (id)=(3) already exists.";
  const std::string broken = "garbage ERROR:  something";
  const LogEntry entries[] = {{.timestamp_ns = 1, .line = error},
                              {.timestamp_ns = 1, .line = detail},
                              {.timestamp_ns = 1, .line = "\tcontinued"},
                              {.timestamp_ns = 1, .line = broken}};
  REQUIRE(log.receive({.entries = entries}));
  Metrics metrics;
  log.add_metrics(metrics);
  const std::string text = metrics.write();
  CHECK(
      text.contains("database_observability_pg_errors_total{datname=\"shop\",severity=\"ERROR\","
                    "sqlstate=\"23505\",sqlstate_class=\"23\",user=\"app\"} 1\n"));
  CHECK(text.contains("database_observability_pg_error_log_parse_failures_total 1\n"));
  CHECK(log.take().empty());
}

TEST_CASE("errors are told with their statement if that is wanted") {
  ServerLog log("x", WallTime{});
  log.configure(true);
  const std::string error = std::string(start) + "ERROR:  division by zero";
  const std::string statement = std::string(start) + "STATEMENT:  SELECT 1/0";
  const LogEntry entries[] = {{.timestamp_ns = 5, .line = error},
                              {.timestamp_ns = 5, .line = statement}};
  REQUIRE(log.receive({.entries = entries}));
  const auto told = log.take();
  REQUIRE(told.size() == 1);
  CHECK(told.front().op() == "error_message");
  CHECK(told.front().line().starts_with("level=\"info\" severity=ERROR datname=\"shop\""));
  CHECK(told.front().line().ends_with("pid=10788 sqlstate=23505 sqlstate_class=23"));
}

TEST_CASE("errors have the time at which the server wrote them, in its own zone") {
  const std::string winter = "2026-12-23 18:17:05.123 CET:[local]:app@shop:[1]:4:23505:xERROR:  a";
  const auto berlin = TimeZone::load("Europe/Berlin");
  REQUIRE(berlin);
  const WallTime time{1'798'046'225'123ms};
  CHECK(read_log_line(winter, **berlin)->time == time);
  CHECK_FALSE(read_log_line(winter, *TimeZone::utc())->time);

  ServerLog log("x", time);
  log.set_time_zone(*berlin);
  const std::string older = "2026-12-23 18:17:05.122" + winter.substr(23);
  const int64_t read = (time + 1h).time_since_epoch().count();
  const LogEntry entries[] = {{.timestamp_ns = read, .line = winter},
                              {.timestamp_ns = read, .line = older}};
  REQUIRE(log.receive({.entries = entries}));
  Metrics metrics;
  log.add_metrics(metrics);
  CHECK(metrics.write().contains("user=\"app\"} 1\n"));
}

TEST_CASE("errors of ever new users are counted together, and so are entries that find no room") {
  ServerLog log("x", WallTime{});
  log.configure(true);
  for (int user = 0; user < 10'003; ++user) {
    const std::string prefix = "t:[local]:u" + std::to_string(user) + "@shop:[1]:4:28P01:x";
    const std::string error = prefix + "FATAL:  a";
    const std::string statement = prefix + "STATEMENT:  SELECT 1";
    const LogEntry entries[] = {{.line = error}, {.line = statement}};
    (void)log.receive({.entries = entries});
  }
  Metrics metrics;
  log.add_metrics(metrics);
  CHECK(metrics.write().contains("user=\"(others)\"} 3\n"));
  CHECK(log.take().size() == 10'000);
  CHECK(log.take_dropped_count() == 3);
}

}  // namespace
}  // namespace alloy::database_observability::postgres
