#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_count;

namespace otelcol {

TEST_CASE("otelcol.connector.count counts what fulfils a condition, by attribute") {
  TestProcessor count(otelcol_connector_count, R"(
    logs {
      name       = "errors"
      conditions = ["severity_number >= 17"]

      attributes {
        key = "host"
      }
    })");
  const std::string counts = count.passed(otlp::Signal::logs, logs_json(R"(
    {"severityNumber":17,"attributes":[{"key":"host","value":{"stringValue":"a"}}]},
    {"severityNumber":18,"attributes":[{"key":"host","value":{"stringValue":"a"}}]},
    {"severityNumber":9,"attributes":[{"key":"host","value":{"stringValue":"a"}}]},
    {"severityNumber":17})"));
  CHECK(counts.contains(R"("name":"errors")"));
  CHECK(counts.contains(R"("asInt":"2")"));
  CHECK(counts.contains(R"("stringValue":"a")"));
  CHECK(counts.contains(R"("stringValue":"s")"));
  CHECK(counts.find("asInt") == counts.rfind("asInt"));
}

TEST_CASE("otelcol.connector.count counts spans and their events without any settings") {
  TestProcessor count(otelcol_connector_count, "");
  const std::string counts =
      count.passed(otlp::Signal::traces, spans_json(R"({"events":[{"name":"e"},{"name":"f"}]})"));
  CHECK(counts.contains("trace.span.count"));
  CHECK(counts.contains("trace.span.event.count"));
  CHECK(counts.contains(R"("asInt":"2")"));
}

TEST_CASE("otelcol.connector.count needs a component that receives its metrics") {
  ComponentHarness count(otelcol_connector_count);
  const auto updated = count.update("output {}");
  REQUIRE(!updated);
  CHECK(updated.error().message().contains("no connectors were created"));
}

}  // namespace otelcol
}  // namespace alloy
