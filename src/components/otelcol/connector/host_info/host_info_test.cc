#include "components/otelcol/shared/testing/test_requests.h"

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

TEST_CASE("otelcol.connector.host_info keeps its hosts until they are taken") {
  TestProcessor hosts(otelcol_connector_host_info, R"(host_identifiers = ["service.name"])");
  CHECK(pass_after_outage(hosts, otlp::Signal::traces, spans_json("{}"))
            .contains("traces_host_info"));
}

TEST_CASE("otelcol.connector.host_info tells each tenant only its own hosts") {
  check_tenants_stay_apart(otelcol_connector_host_info, R"(host_identifiers = ["service.name"])",
                           otlp::Signal::traces, [](const char* tenant) {
                             std::string json = spans_json("{}");
                             return json.replace(json.find(R"("s")"), 3,
                                                 fmt::format(R"("{}")", tenant));
                           });
}

}  // namespace otelcol
}  // namespace alloy
