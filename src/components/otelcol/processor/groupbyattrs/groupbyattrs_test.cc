#include "components/otelcol/shared/testing/test_requests.h"
#include "signals/otlp/request_budget.h"

namespace alloy {

extern const ComponentType otelcol_processor_groupbyattrs;

namespace otelcol {

TEST_CASE("otelcol.processor.groupbyattrs moves attributes to resources, one for each value") {
  TestProcessor group(otelcol_processor_groupbyattrs, R"(keys = ["host", "", "host"])");
  const std::string logs = group.passed(otlp::Signal::logs, logs_json(R"(
    {"body":{"stringValue":"1"},"attributes":[{"key":"host","value":{"stringValue":"a"}}]},
    {"body":{"stringValue":"2"},"attributes":[{"key":"host","value":{"stringValue":"b"}}]},
    {"body":{"stringValue":"3"},"attributes":[{"key":"host","value":{"stringValue":"a"}}]})"));
  CHECK(logs.find(R"("stringValue":"1")") < logs.find(R"("stringValue":"3")"));
  CHECK(logs.find(R"("stringValue":"3")") < logs.find(R"("stringValue":"2")"));
  CHECK(!logs.contains(R"("attributes":[{"key":"host")"));
  CHECK(logs.contains(R"({"key":"host","value":{"stringValue":"b"}})"));
}

TEST_CASE("otelcol.processor.groupbyattrs joins equal metrics again") {
  TestProcessor group(otelcol_processor_groupbyattrs, "");
  const std::string metrics =
      group.passed(otlp::Signal::metrics,
                   metrics_json(R"({"name":"m","gauge":{"dataPoints":[{"asInt":"1"}]}},)"
                                R"({"name":"m","gauge":{"dataPoints":[{"asInt":"2"}]}})"));
  CHECK(metrics.find(R"("name":"m")") == metrics.rfind(R"("name":"m")"));
  CHECK(metrics.contains(R"("asInt":"2")"));
}

TEST_CASE("otelcol.processor.groupbyattrs refuses to copy a large resource for many groups") {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  const auto sent = send_encoded(groups.harness(), otlp::Signal::traces,
                                 items_of_large_resource(otlp::Signal::traces, 150'000, 2000));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(groups.harness().metric("otelcol_processor_rejected_items_total") == 2000);
  CHECK(send_encoded(groups.harness(), otlp::Signal::traces,
                     items_of_large_resource(otlp::Signal::traces, 1000, 2000)));
  CHECK(groups.consumer().items() == 2000);
}

TEST_CASE("otelcol.processor.groupbyattrs makes fewer copies under a small memory limit") {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  const auto send = [&](size_t resource_bytes) {
    return send_encoded(groups.harness(), otlp::Signal::traces,
                        items_of_large_resource(otlp::Signal::traces, resource_bytes, 2000));
  };
  otlp::RequestBudget::set_memory_limit(128 << 20);
  const auto large = send(40'000);
  const auto usual = send(2000);
  otlp::RequestBudget::set_memory_limit(0);
  CHECK(usual);
  REQUIRE(!large);
  CHECK(large.error().is_too_large());
}

}  // namespace otelcol
}  // namespace alloy
