#include "components/prometheus/exporter/snowflake/session.h"

#include <doctest/doctest.h>

#include "components/shared/testing/fake_service.h"

namespace alloy::prometheus::exporter_snowflake {
namespace {

Task<> query_into(std::string address, std::shared_ptr<net::HttpClient> client, StopToken stop,
                  Result<sql::Rows>* rows) {
  const SteadyTime deadline = real_clock().steady() + std::chrono::hours(1);
  const auto session = co_await Session::open(
      {.address = std::move(address), .account = "a", .user = "u", .password = "p"},
      std::move(client), deadline, {});
  REQUIRE(session);
  *rows = co_await (*session)->query("SELECT 1", deadline, std::move(stop));
  co_await (*session)->close();
}

TEST_CASE("a query of Snowflake that nobody waits for any more is aborted, and the session ends") {
  StopSource stop;
  const FakeService service([&](const std::string& request) {
    if (request.contains("query-request")) stop.request_stop();
    const bool goes_on = request.contains("query-request") || request == "GET /wait";
    return net::ServerResponse{
        .body = goes_on ? R"({"code":"333333","success":false,"data":{"getResultUrl":"/wait"}})"
                        : R"({"success":true,"data":{"token":"t"}})"};
  });
  Executor executor{1};
  auto client = net::HttpClient::create(executor.any(), {});
  REQUIRE(client);
  Result<sql::Rows> rows = fail("nothing yet");
  executor.run(query_into(service.url(), *std::move(client), stop.get_token(), &rows));
  CHECK_FALSE(rows);
  const std::vector<std::string> requests = service.requests();
  REQUIRE(requests.size() >= 4);
  CHECK(requests[requests.size() - 2].starts_with("POST /queries/v1/abort-request?requestId="));
  CHECK(requests.back() == "POST /session?delete=true");
}

TEST_CASE("accounts of Snowflake in China have a domain of their own") {
  CHECK(address_of("org-a") == "https://org-a.snowflakecomputing.com");
  CHECK(address_of("xy.eu-west-1.aws") == "https://xy.eu-west-1.aws.snowflakecomputing.com");
  CHECK(address_of("xy.cn-northwest-1.aws") ==
        "https://xy.cn-northwest-1.aws.snowflakecomputing.cn");
}

}  // namespace
}  // namespace alloy::prometheus::exporter_snowflake
