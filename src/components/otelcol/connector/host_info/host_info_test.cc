#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_host_info;

namespace otelcol {

TEST_CASE("otelcol.connector.host_info names each host once in an interval") {
  TestProcessor hosts(otelcol_connector_host_info, R"(host_identifiers = ["service.name"])");
  hosts.harness().start();
  CHECK(hosts.passed(otlp::Signal::traces, spans_json(R"({"name":"a"})")).empty());
  CHECK(hosts.passed(otlp::Signal::traces, spans_json(R"({"name":"b"})")).empty());
  hosts.harness().stop();
  const std::string metric = hosts.passed();
  CHECK(metric.contains(R"("name":"traces_host_info")"));
  CHECK(metric.contains(R"({"key":"grafana.host.id","value":{"stringValue":"s"}})"));
  CHECK(metric.find("asInt") == metric.rfind("asInt"));
}

}  // namespace otelcol
}  // namespace alloy
