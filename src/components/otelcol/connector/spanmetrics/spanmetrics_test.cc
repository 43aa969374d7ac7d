#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_spanmetrics;

namespace otelcol {

TEST_CASE("otelcol.connector.spanmetrics counts calls and measures them") {
  TestProcessor metrics(otelcol_connector_spanmetrics, R"(
    histogram {
      explicit {
        buckets = ["10ms"]
      }
    }
    dimension {
      glob = "http.*"
    }
    dimension {
      name    = "region"
      default = "none"
    })");
  metrics.harness().start();
  const std::string span =
      R"({"name":"GET","kind":2,"startTimeUnixNano":"1","endTimeUnixNano":"20000001",
    "attributes":[{"key":"http.method","value":{"stringValue":"GET"}},
                  {"key":"http.request.size","value":{"intValue":"5"}}]})";
  CHECK(metrics.passed(otlp::Signal::traces, spans_json(span + "," + span)).empty());
  metrics.harness().stop();
  const std::string passed = metrics.passed();
  CHECK(passed.contains("traces.span.metrics.calls"));
  CHECK(passed.contains(R"("asInt":"2")"));
  CHECK(passed.contains("SPAN_KIND_SERVER"));
  CHECK(passed.contains(R"("bucketCounts":["0","2"])"));
  CHECK(passed.contains(R"("sum":40)"));
  CHECK(passed.contains(R"({"key":"region","value":{"stringValue":"none"}})"));
  CHECK(passed.contains("http.method"));
  CHECK(!passed.contains("http.request.size"));
}

TEST_CASE("otelcol.connector.spanmetrics counts what is beyond its limit as one series") {
  TestProcessor metrics(otelcol_connector_spanmetrics, R"(
    aggregation_cardinality_limit = 1
    aggregation_temporality       = "DELTA"
    histogram {
      disable = true
      explicit {}
    })");
  metrics.harness().start();
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"a"},{"name":"b"},{"name":"c"})"));
  metrics.harness().stop();
  const std::string passed = metrics.passed();
  CHECK(passed.contains("otel.metric.overflow"));
  CHECK(passed.contains(R"("asInt":"2")"));
  CHECK(!passed.contains("duration"));
}

TEST_CASE("otelcol.connector.spanmetrics counts the spans that a sampled one stands for") {
  TestProcessor metrics(otelcol_connector_spanmetrics,
                        "histogram {\n disable = true\n explicit {}\n}");
  metrics.harness().start();
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"a","traceState":"ot=th:8"})"));
  metrics.harness().stop();
  CHECK(metrics.passed().contains(R"("asInt":"2")"));
}

TEST_CASE("otelcol.connector.spanmetrics tells spans apart by all that their dimensions are") {
  TestProcessor metrics(otelcol_connector_spanmetrics, R"(
    dimension {
      name = "size"
    }
    histogram {
      disable = true
      explicit {}
    })");
  metrics.harness().start();
  const auto span = [](std::string_view more) { return fmt::format(R"({{"name":"a"{}}},)", more); };
  const std::string different =
      span("") + span(R"(,"kind":2)") + span(R"(,"status":{"code":2,"message":"one"})") +
      span(R"(,"attributes":[{"key":"size","value":{"intValue":"1"}}])") +
      span(R"(,"attributes":[{"key":"size","value":{"stringValue":"1"}}])");
  const std::string same = span(R"(,"status":{"code":2,"message":"two"})") +
                           span(R"(,"attributes":[{"key":"side","value":{"intValue":"1"}}])");
  metrics.passed(otlp::Signal::traces, spans_json(different + same + R"({"name":"b"})"));
  metrics.harness().stop();
  CHECK(metrics.consumer().items() == 6);
}

TEST_CASE("otelcol.connector.spanmetrics passes many series on in several batches") {
  std::string temporality;
  SUBCASE("cumulative") { temporality = "CUMULATIVE"; }
  SUBCASE("delta") { temporality = "DELTA"; }
  TestProcessor metrics(otelcol_connector_spanmetrics,
                        fmt::format("aggregation_temporality = \"{}\"\n"
                                    "histogram {{\n explicit {{}}\n}}",
                                    temporality));
  metrics.harness().start();
  // The calls of the first resource end where a batch does.
  std::string spans = R"({"name":"n0"})";
  for (int i = 1; i < 500; ++i) spans += fmt::format(R"(,{{"name":"n{}"}})", i);
  std::string request = spans_json(spans);
  metrics.passed(otlp::Signal::traces, request);
  request = spans_json(spans + R"(,{"name":"last"})");
  request.replace(request.find(R"("s")"), 3, R"("other")");
  metrics.passed(otlp::Signal::traces, request);
  metrics.harness().stop();

  const std::vector<std::string> batches = metrics.consumer().take();
  CHECK(batches.size() == 5);
  CHECK(metrics.consumer().items() == 2 * 1001);
  const auto count = [&](std::string_view text) {
    size_t found = 0;
    for (const std::string& batch : batches) {
      for (size_t at = batch.find(text); at != std::string::npos; at = batch.find(text, at + 1))
        ++found;
    }
    return found;
  };
  for (const int i : {0, 1, 250, 499}) CHECK(count(fmt::format("\"n{}\"", i)) == 4);
  CHECK(count("\"last\"") == 2);
  CHECK(count(R"("asInt":"1")") == 1001);
}

TEST_CASE("otelcol.connector.spanmetrics counts the series of a resource that has to go") {
  TestProcessor metrics(otelcol_connector_spanmetrics,
                        "resource_metrics_cache_size = 1\nhistogram {\n explicit {}\n}");
  metrics.harness().start();
  std::string request = spans_json(R"({"name":"a"})");
  metrics.passed(otlp::Signal::traces, request);
  request.replace(request.find(R"("s")"), 3, R"("other")");
  metrics.passed(otlp::Signal::traces, request);
  CHECK(metrics.harness().metric("otelcol_connector_spanmetrics_evicted_series_total") == 2);
  metrics.harness().stop();
  CHECK(metrics.consumer().items() == 2);
}

TEST_CASE("otelcol.connector.spanmetrics begins an expired series anew") {
  TestProcessor metrics(otelcol_connector_spanmetrics, R"(
    metrics_flush_interval = "10s"
    series_expiration      = "5s"
    histogram {
      disable = true
      explicit {}
    })");
  ComponentHarness& harness = metrics.harness();
  harness.start();
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"old"},{"name":"old"})"));
  harness.clock().advance(8s);
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"new"})"));
  harness.clock().advance(2s);
  std::string passed;
  REQUIRE(harness.wait_until([&] { return !(passed += metrics.passed()).empty(); }));
  CHECK(!passed.contains("old"));
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"old"})"));
  harness.stop();
  passed = metrics.passed();
  CHECK(passed.contains("old"));
  CHECK(!passed.contains(R"("asInt":"3")"));
}

}  // namespace otelcol
}  // namespace alloy
