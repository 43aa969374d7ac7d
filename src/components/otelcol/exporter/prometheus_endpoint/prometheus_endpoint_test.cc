#include "components/otelcol/shared/testing/test_processor.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_exporter_prometheus_endpoint;

namespace otelcol {

TEST_CASE("otelcol.exporter.prometheus_endpoint serves the newest value until it expires") {
  TestReceiver endpoint(otelcol_exporter_prometheus_endpoint, R"(endpoint = "ADDRESS")");
  const auto send = [&](int second, int value) {
    const auto encoded = wire::otlp_from_json(
        otlp::Signal::metrics,
        metrics_json(fmt::format(R"({{"name":"a.b","gauge":{{"dataPoints":[)"
                                 R"({{"timeUnixNano":"{}000000000","asInt":"{}"}}]}}}})",
                                 second, value)));
    REQUIRE(encoded);
    REQUIRE(endpoint.harness.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::metrics, .encoded = *encoded, .items = 1}));
  };
  send(2, 20);
  send(1, 10);
  endpoint.harness.clock().advance(4min);
  CHECK(endpoint.fetch("GET", "/metrics", "").body.contains("\na_b{job=\"s\"} 20\n"));
  endpoint.harness.clock().advance(1min);
  CHECK_FALSE(endpoint.fetch("GET", "/metrics", "").body.contains("a_b"));
}

}  // namespace otelcol
}  // namespace alloy
