#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_discovery;

namespace otelcol {
namespace {

std::string log_of(std::string_view attributes) {
  return fmt::format(R"({{"resourceLogs":[{{"resource":{{"attributes":[{}]}},)"
                     R"("scopeLogs":[{{"logRecords":[{{}}]}}]}}]}})",
                     attributes);
}

}  // namespace

TEST_CASE("otelcol.processor.discovery adds the labels of the target with the address") {
  TestProcessor discovery(otelcol_processor_discovery, R"(
    operation_type = "insert"
    targets        = [
      {"__address__" = "10.1.2.3:80", "__meta" = "hidden", "pod" = "p1", "have" = "new"},
      {"__address__" = "[2001:db8::1]:80", "pod" = "p6"},
    ])");
  const std::string found = discovery.passed(
      otlp::Signal::logs, log_of(R"({"key":"ip","value":{"stringValue":"10.1.2.3"}},)"
                                 R"({"key":"have","value":{"stringValue":"old"}})"));
  CHECK(found.contains("p1"));
  CHECK(found.contains("old"));
  CHECK(!found.contains("new"));
  CHECK(!found.contains("hidden"));
  CHECK(discovery
            .passed(otlp::Signal::logs,
                    log_of(R"({"key":"host.name","value":{"stringValue":"2001:db8::1"}})"))
            .contains("p6"));
  CHECK(
      !discovery
           .passed(otlp::Signal::logs, log_of(R"({"key":"host.name","value":{"stringValue":"a"}})"))
           .contains("pod"));
}

}  // namespace otelcol
}  // namespace alloy
