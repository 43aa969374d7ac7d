#include "components/prometheus/exporter/databricks/warehouse.h"

#include <doctest/doctest.h>

#include "components/shared/testing/fake_service.h"

namespace alloy::prometheus::exporter_databricks {
namespace {

Task<> query_into(Warehouse* warehouse, StopToken stop, Result<sql::Rows>* rows) {
  *rows = co_await warehouse->query("SELECT 1", real_clock().steady() + std::chrono::hours(1),
                                    std::move(stop));
}

TEST_CASE("a statement for Databricks that nobody waits for any more is cancelled") {
  StopSource stop;
  const FakeService service([&](const std::string& request) {
    if (request.starts_with("GET")) stop.request_stop();
    return net::ServerResponse{.body = R"({"statement_id":"s","status":{"state":"RUNNING"}})"};
  });
  Executor executor{1};
  auto client = net::HttpClient::create(executor.any(), {});
  REQUIRE(client);
  Warehouse warehouse(service.url(), "/sql/1.0/warehouses/w", *std::move(client));
  Result<sql::Rows> rows = fail("nothing yet");
  executor.run(query_into(&warehouse, stop.get_token(), &rows));
  CHECK_FALSE(rows);
  CHECK(service.requests().front() == "POST /api/2.0/sql/statements");
  CHECK(service.requests().back() == "POST /api/2.0/sql/statements/s/cancel");
}

}  // namespace
}  // namespace alloy::prometheus::exporter_databricks
