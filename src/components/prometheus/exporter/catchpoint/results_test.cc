#include "components/prometheus/exporter/catchpoint/results.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::exporter_catchpoint {
namespace {

std::string text_of(Results& results) {
  Metrics metrics;
  results.write(metrics);
  return metrics.write();
}

TEST_CASE("a webhook becomes the metrics of its test") {
  Results results;
  REQUIRE(results.take(R"({"TestDetails": {"TestName": "Home", "TestId": "7", "NodeName": "Rome"},
                           "Summary": {"TotalTime": "6591", "AnyError": "True",
                                       "DNSError": "False", "Wait": ""}})",
                       SteadyTime{}));
  const std::string text = text_of(results);
  const std::string labels =
      R"({asn="",client_id="",division_id="",monitor_type_id="",node_name="Rome",)"
      R"(test_id="7",test_name="Home",type_id=""})";
  CHECK(text.contains("catchpoint_total_time" + labels + " 6591\n"));
  CHECK(text.contains("catchpoint_any_error" + labels + " 1\n"));
  CHECK(text.contains("catchpoint_dns_error" + labels + " 0\n"));
  CHECK_FALSE(text.contains("catchpoint_wait_time"));
  CHECK(text.contains("catchpoint_up 1\n"));
}

TEST_CASE("what is no JSON shows in catchpoint_up until the next webhook") {
  Results results;
  CHECK_FALSE(results.take("nonsense", SteadyTime{}));
  CHECK(text_of(results).contains("catchpoint_up 0\n"));
  CHECK(results.take("{}", SteadyTime{}));
  CHECK(text_of(results).contains("catchpoint_up 1\n"));
}

TEST_CASE("results of new tests are refused while others take all the room") {
  Results results(10'000);
  const auto take = [&](int id) {
    return results.take(R"({"TestDetails": {"TestId": )" + std::to_string(id) + "}}", SteadyTime{});
  };
  int id = 0;
  while (id < 100 && take(id)) ++id;
  CHECK((id > 1 && id < 100));
  CHECK(take(0));
  results.sweep(SteadyTime{} + 26h);
  CHECK(take(id));
}

TEST_CASE("tests that no longer run are forgotten") {
  Results results;
  REQUIRE(results.take(R"({"Summary": {"TotalTime": 1}})", SteadyTime{}));
  results.sweep(SteadyTime{} + 24h);
  CHECK(text_of(results).contains("catchpoint_total_time"));
  results.sweep(SteadyTime{} + 26h);
  CHECK_FALSE(text_of(results).contains("catchpoint_total_time"));
}

}  // namespace
}  // namespace alloy::prometheus::exporter_catchpoint
