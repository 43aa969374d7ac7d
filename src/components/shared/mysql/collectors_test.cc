#include "components/shared/mysql/collectors.h"

#include <doctest/doctest.h>

namespace alloy::mysql {
namespace {

// A fake connection that returns the same rows for every query.
class Answering final : public sql::Connection {
 public:
  explicit Answering(sql::Rows rows) : rows_(std::move(rows)) {}
  Result<sql::Rows> query(const std::string& statement) override {
    asked_ = statement;
    return rows_;
  }
  void set_limits(sql::Limits) override {}
  // Returns the last statement that was run.
  const std::string& asked() const { return asked_; }

 private:
  const sql::Rows rows_;
  std::string asked_;
};

std::string collected(std::string_view collector, std::vector<std::string> columns,
                      std::vector<sql::Rows::Value> values) {
  Answering server(sql::Rows(std::move(columns), std::move(values)));
  Metrics metrics;
  REQUIRE(collect(collector, server, {}, metrics));
  return metrics.write();
}

TEST_CASE("the MySQL exporter tells the number of the last binary log") {
  const std::string text = collected("binlog_size", {"value", "Log_name", "File_size"},
                                     {"1", "binlog.000011", "5", "1", "binlog.000012", "7"});
  CAPTURE(text);
  CHECK(text.contains("\nmysql_binlog_file_number 12\n"));
  CHECK(text.contains("\nmysql_binlog_size_bytes 12\n"));
  CHECK(text.contains("\nmysql_binlog_files 2\n"));
}

TEST_CASE("the MySQL exporter tells all of a statement, also where the server knows less") {
  const std::string text = collected(
      "perf_schema.eventsstatements",
      {"SCHEMA_NAME", "DIGEST", "shown_text", "COUNT_STAR", "SUM_TIMER_WAIT", "QUANTILE_95"},
      {"shop", "d1", "SELECT", "3", "2000000000000", "500000000000"});
  CAPTURE(text);
  const std::string labels = "{digest=\"d1\",digest_text=\"SELECT\",schema=\"shop\"}";
  CHECK(text.contains("\nmysql_perf_schema_events_statements_seconds_total" + labels + " 2\n"));
  CHECK(text.contains("\nmysql_perf_schema_events_statements_cpu_time_seconds_total" + labels +
                      " 0\n"));
  CHECK(text.contains("schema=\"shop\",quantile=\"95\"} 0.5\n"));
  CHECK(text.contains("schema=\"shop\",quantile=\"999\"} 0\n"));
}

TEST_CASE("the MySQL exporter runs a collector that is both enabled and disabled") {
  std::vector<std::string> unknown;
  const auto chosen = choose_collectors({.data_source_name = {},
                                         .enable_collectors = {"heartbeat"},
                                         .disable_collectors = {"heartbeat", "slave_status"},
                                         .set_collectors = {"slave_status", "binlog_size"}},
                                        unknown);
  CHECK(chosen == std::vector<std::string_view>{"binlog_size", "heartbeat"});
  CHECK(unknown.empty());
}

TEST_CASE("the MySQL exporter names files as below the usual folder of the server") {
  Answering server{sql::Rows()};
  Metrics metrics;
  REQUIRE(collect("perf_schema.file_instances", server, {}, metrics));
  CAPTURE(server.asked());
  CHECK(server.asked().contains("'/var/lib/mysql'"));
}

}  // namespace
}  // namespace alloy::mysql
