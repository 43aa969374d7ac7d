#include "components/prometheus/exporter/oracledb/queries.h"

#include <doctest/doctest.h>

#include "components/prometheus/exporter/oracledb/client.h"

namespace alloy::prometheus::exporter_oracledb {
namespace {

TEST_CASE("a metric's name may end with a value of the row") {
  const auto queries = read_queries(R"(
[[metric]]
context = "activity"
metricsdesc = { value = "Counts." }
metricstype = { value = "counter" }
fieldtoappend = "name"
request = "SELECT 1"
)");
  REQUIRE(queries);
  Metrics metrics;
  const LabelView constant[] = {{"database", "default"}};
  add_metrics(queries->front(), sql::Rows({"name", "value"}, {"parse count (total)", "5"}),
              constant, metrics);
  CHECK(metrics.write() ==
        "# HELP oracledb_activity_parse_count_total Counts.\n"
        "# TYPE oracledb_activity_parse_count_total counter\n"
        "oracledb_activity_parse_count_total{database=\"default\"} 5\n");
}

TEST_CASE("a value that ends a metric's name is no label") {
  const auto queries = read_queries(R"(
[[metric]]
context = "wait_time"
labels = ["inst_id", "wait_class"]
metricsdesc = { seconds = "Waits." }
fieldtoappend = "wait_class"
request = "SELECT 1"
)");
  REQUIRE(queries);
  Metrics metrics;
  add_metrics(queries->front(),
              sql::Rows({"inst_id", "wait_class", "seconds"}, {"1", "User I/O", "5"}), {}, metrics);
  CHECK(metrics.write().contains("\noracledb_wait_time_user_io{inst_id=\"1\"} 5\n"));
}

TEST_CASE("the usual questions of Oracle's databases can be read") {
  CHECK(standard_queries().size() == 12);
  CHECK_FALSE(read_queries("[[metric]]\ncontext = \"x\""));
}

TEST_CASE("plain places of Oracle's databases get a limit of time") {
  CHECK(describe("db:1522/ORCL", 3s).contains("(HOST=db)(PORT=1522)"));
  CHECK(describe("db/ORCL", 3s).contains("(CONNECT_TIMEOUT=3)"));
  CHECK(describe("(DESCRIPTION=(ADDRESS=x))", 3s) == "(DESCRIPTION=(ADDRESS=x))");
  CHECK(describe("alias", 3s) == "alias");
}

}  // namespace
}  // namespace alloy::prometheus::exporter_oracledb
