#include "components/shared/postgres/custom_queries.h"

#include <doctest/doctest.h>

namespace alloy::postgres {
namespace {

TEST_CASE("columns of custom queries become metrics as the file says") {
  const auto queries = read_custom_queries(R"(
pg_shop:
  query: SELECT region, orders, state, waiting, depth, oldest FROM shop
  metrics:
    - region: {usage: LABEL, description: Region}
    - orders: {usage: COUNTER, description: Orders}
    - state: {usage: MAPPEDMETRIC, description: State, metric_mapping: {open: 1, closed: 0}}
    - waiting: {usage: DURATION, description: Waiting}
)");
  REQUIRE(queries);
  REQUIRE(queries->size() == 1);
  const sql::Rows rows({"region", "orders", "state", "waiting", "depth", "oldest"},
                       {"north", "5", "open", "1m30s", "7", std::nullopt});
  Metrics metrics;
  const LabelView constant[] = {{"server", "db:5432"}};
  add_custom(queries->front(), rows, constant, metrics);
  const std::string text = metrics.write();
  const std::string labels = R"({region="north",server="db:5432"})";
  CHECK(text.contains("# TYPE pg_shop_orders counter\npg_shop_orders" + labels + " 5\n"));
  CHECK(text.contains("pg_shop_state" + labels + " 1\n"));
  CHECK(text.contains("pg_shop_waiting_milliseconds" + labels + " 90000\n"));
  // Columns that the file doesn't describe are untyped.
  CHECK(text.contains("# TYPE pg_shop_depth untyped\npg_shop_depth" + labels + " 7\n"));
  CHECK(text.contains("pg_shop_oldest" + labels + " NaN\n"));
}

TEST_CASE("files of custom queries that make no sense are refused") {
  CHECK_FALSE(read_custom_queries("- a list"));
  CHECK_FALSE(read_custom_queries("q: {query: x, metrics: [{a: {usage: NONSENSE}}]}"));
  CHECK_FALSE(read_custom_queries("q: {query: x, runonserver: '~1'}"));
}

TEST_CASE("custom queries can be for some versions only") {
  CHECK(has_version("", 150002) == true);
  CHECK(has_version(">=12.0.0 <15.0.0", 140005) == true);
  CHECK(has_version(">=12.0.0 <15.0.0", 150000) == false);
  CHECK(has_version("<12.0.0 || 15.x", 150018) == true);
}

}  // namespace
}  // namespace alloy::postgres
