#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_servicegraph;

namespace otelcol {

TEST_CASE("otelcol.connector.servicegraph pairs the two sides of a call") {
  TestProcessor graph(otelcol_connector_servicegraph, R"(
    latency_histogram_buckets = ["1s"]
    store {
      ttl = "1ns"
    })");
  graph.harness().start();
  const auto passed = graph.passed(otlp::Signal::traces, R"({"resourceSpans":[
    {"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"front"}}]},
     "scopeSpans":[{"spans":[
       {"traceId":"00000000000000000000000000000001","spanId":"0000000000000001","kind":3,
        "startTimeUnixNano":"1","endTimeUnixNano":"2000000001"},
       {"traceId":"00000000000000000000000000000001","spanId":"0000000000000002","kind":3,
        "attributes":[{"key":"peer.service","value":{"stringValue":"silent"}}]}]}]},
    {"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"back"}}]},
     "scopeSpans":[{"spans":[
       {"traceId":"00000000000000000000000000000001","spanId":"0000000000000003","kind":2,
        "parentSpanId":"0000000000000001","status":{"code":2}}]}]}]})");
  CHECK(passed.empty());
  graph.harness().clock().advance(1ms);
  graph.harness().stop();
  const std::string metrics = graph.passed();
  CHECK(metrics.contains("traces_service_graph_request_total"));
  CHECK(metrics.contains("traces_service_graph_request_failed_total"));
  CHECK(metrics.contains(R"("stringValue":"back")"));
  CHECK(metrics.contains(R"("stringValue":"silent")"));
  CHECK(metrics.contains(R"("stringValue":"virtual_node")"));
  CHECK(metrics.contains(R"("bucketCounts":["0","1"])"));
}

}  // namespace otelcol
}  // namespace alloy
