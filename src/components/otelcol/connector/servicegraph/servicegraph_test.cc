#include "components/otelcol/shared/testing/test_requests.h"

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

std::string call_to_database(std::string_view name) {
  return spans_json(fmt::format(
      R"({{"kind":3,"attributes":[{{"key":"db.name","value":{{"stringValue":"{}"}}}}]}})", name));
}

TEST_CASE("otelcol.connector.servicegraph counts a call to a database while its store is full") {
  TestProcessor graph(otelcol_connector_servicegraph, "store {\n max_items = 1\n}");
  graph.harness().start();
  graph.passed(otlp::Signal::traces, spans_json(R"({"kind":3,"spanId":"0000000000000001"},)"
                                                R"({"kind":3,"spanId":"0000000000000002"})"));
  graph.passed(otlp::Signal::traces, call_to_database("orders"));
  CHECK(graph.harness().metric("otelcol_connector_servicegraph_dropped_spans_total") == 1);
  graph.harness().stop();
  CHECK(graph.passed().contains("orders"));
}

TEST_CASE("otelcol.connector.servicegraph keeps its metrics until they are taken") {
  TestProcessor graph(otelcol_connector_servicegraph, "");
  CHECK(pass_after_outage(graph, otlp::Signal::traces, call_to_database("orders"))
            .contains("orders"));
}

TEST_CASE("otelcol.connector.servicegraph passes on its series before a reload ends them") {
  TestProcessor graph(otelcol_connector_servicegraph, "");
  graph.harness().start();
  graph.passed(otlp::Signal::traces, call_to_database("orders"));
  REQUIRE(graph.update(R"(latency_histogram_buckets = ["1s"])"));
  CHECK(graph.passed().contains("orders"));
}

TEST_CASE("otelcol.connector.servicegraph has a graph for each tenant") {
  check_tenants_stay_apart(otelcol_connector_servicegraph, "", otlp::Signal::traces,
                           call_to_database);
}

}  // namespace otelcol
}  // namespace alloy
