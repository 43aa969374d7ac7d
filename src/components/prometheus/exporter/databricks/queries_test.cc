#include "components/prometheus/exporter/databricks/queries.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace alloy::prometheus::exporter_databricks {
namespace {

TEST_CASE("statements for Databricks have no places left to fill in") {
  for (const auto asked : {queries(), queries_about_tasks()}) {
    for (const sql::Query& query : asked) {
      const std::string text = statement(query, 7200, 60);
      CAPTURE(text);
      CHECK_FALSE(text.contains('@'));
      CHECK(text.contains("7200"));
      for (const sql::ColumnMetric& metric : query.metrics) CHECK(text.contains(metric.column));
    }
  }
}

TEST_CASE("only complete updates make a pipeline of Databricks fresh") {
  const auto found = std::ranges::find_if(queries(), [](const sql::Query& query) {
    return query.query.contains("freshness_lag_seconds_sliding");
  });
  REQUIRE(found != queries().end());
  CHECK(found->query.contains("max(finish) FILTER (WHERE status = 'COMPLETED')"));
  Metrics metrics;
  sql::add_rows(sql::Rows({"workspace_id", "pipeline_id", "pipeline_name", "runs_sliding",
                           "freshness_lag_seconds_sliding"},
                          {"w", "p", "n", "1", std::nullopt}),
                *found, {}, metrics);
  const std::string text = metrics.write();
  CHECK(text.contains("databricks_pipeline_runs_sliding"));
  CHECK_FALSE(text.contains("freshness"));
}

}  // namespace
}  // namespace alloy::prometheus::exporter_databricks
