#include "base/memory/memory_budget.h"
#include "components/otelcol/shared/testing/test_requests.h"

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

TEST_CASE("otelcol.connector.spanmetrics leaves half of the memory to its flush") {
  MemoryBudget memory(1000, real_clock(), [] { return uint64_t{0}; });
  TestProcessor metrics(otelcol_connector_spanmetrics, "histogram {\n explicit {}\n}", memory);
  metrics.harness().start();
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"first"},{"name":"second"})"));
  metrics.harness().stop();
  const std::string passed = metrics.passed();
  CHECK(passed.contains("first"));
  CHECK(!passed.contains("second"));
  CHECK(passed.contains("otel.metric.overflow"));
}

TEST_CASE("otelcol.connector.spanmetrics lowers the resolution when buckets have no room") {
  std::string spans;
  for (int i = 1; i <= 100; ++i)
    spans += fmt::format(R"({}{{"name":"a","endTimeUnixNano":"{}000000"}})", i > 1 ? "," : "", i);
  const auto buckets_within = [&](uint64_t limit) {
    MemoryBudget memory(limit, real_clock(), [] { return uint64_t{0}; });
    TestProcessor metrics(otelcol_connector_spanmetrics, "histogram {\n exponential {}\n}", memory);
    metrics.harness().start();
    metrics.passed(otlp::Signal::traces, spans_json(spans));
    metrics.harness().stop();
    const std::string passed = metrics.passed();
    CHECK(passed.contains(R"("count":"100")"));
    const std::string counts = passed.substr(passed.find("bucketCounts"));
    return std::ranges::count(counts.substr(0, counts.find(']')), ',') + 1;
  };
  CHECK(buckets_within(1 << 20) > 80);
  CHECK(buckets_within(8000) <= 8);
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
      span(R"(,"attributes":[{"key":"size","value":{"stringValue":"2"}}])");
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
  metrics.harness().stop();
  CHECK(metrics.harness().metric("otelcol_connector_spanmetrics_evicted_series_total") == 2);
  CHECK(metrics.consumer().items() == 4);
}

TEST_CASE("otelcol.connector.spanmetrics sends a count before it expires, and then begins anew") {
  std::string arguments = "metrics_flush_interval = \"10s\"\n";
  SUBCASE("with its series") { arguments += "series_expiration = \"5s\""; }
  SUBCASE("with its resource") { arguments += "metrics_expiration = \"5s\""; }
  arguments += "\nhistogram {\n disable = true\n explicit {}\n}";
  TestProcessor metrics(otelcol_connector_spanmetrics, arguments);
  ComponentHarness& harness = metrics.harness();
  harness.start();
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"old"},{"name":"old"})"));
  std::string passed;
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(10s);
    return (passed += metrics.passed()).contains(R"("asInt":"2")");
  }));
  CHECK(passed.contains(R"("asInt":"0")"));
  REQUIRE(metrics.update(arguments));  // This waits for the end of the flush, on its strand.
  metrics.passed(otlp::Signal::traces, spans_json(R"({"name":"old"})"));
  harness.stop();
  CHECK(metrics.passed().contains(R"("asInt":"1")"));
}

constexpr std::string_view only_delta_calls = R"(
    aggregation_temporality = "DELTA"
    histogram {
      disable = true
      explicit {}
    }
)";

TEST_CASE("otelcol.connector.spanmetrics keeps deltas until they are taken") {
  TestProcessor metrics(otelcol_connector_spanmetrics, only_delta_calls);
  CHECK(pass_after_outage(metrics, otlp::Signal::traces, spans_json("{},{},{}"))
            .contains(R"("asInt":"3")"));
}

TEST_CASE("otelcol.connector.spanmetrics counts for each tenant, whatever other headers say") {
  auto received = check_tenants_stay_apart(
      otelcol_connector_spanmetrics, only_delta_calls, otlp::Signal::traces,
      [](const char* tenant) { return spans_json(fmt::format(R"({{"name":"{}"}})", tenant)); });
  CHECK(received["red"].contains(R"("asInt":"2")"));
}

TEST_CASE("otelcol.connector.spanmetrics loses no count in a reload") {
  TestProcessor metrics(otelcol_connector_spanmetrics, only_delta_calls);
  ComponentHarness& harness = metrics.harness();
  harness.start();
  metrics.passed(otlp::Signal::traces, spans_json("{},{}"));
  const auto renamed = std::make_shared<TestConsumer>();
  harness.variables().set("renamed", encapsulate<Consumer>(renamed));
  const std::string arguments =
      std::string(only_delta_calls) + "output {\n metrics = [renamed]\n}\n";
  REQUIRE(harness.update(arguments));
  metrics.passed(otlp::Signal::traces, spans_json("{}"));
  CHECK(renamed->take().empty());
  REQUIRE(harness.update(arguments + "namespace = \"other\""));
  REQUIRE(harness.wait_until([&] { return renamed->items() > 0; }));
  const std::vector<std::string> flushed = renamed->take();
  REQUIRE(flushed.size() == 1);
  CHECK(flushed[0].contains("traces.span.metrics.calls"));
  CHECK(flushed[0].contains(R"("asInt":"3")"));
  CHECK(metrics.passed().empty());
}

TEST_CASE("otelcol.connector.spanmetrics reports a resource before the cache pushes it out") {
  TestProcessor metrics(otelcol_connector_spanmetrics,
                        "resource_metrics_cache_size = 2\nhistogram {\n explicit {}\n}");
  ComponentHarness& harness = metrics.harness();
  harness.start();
  for (const char* service : {"a", "b", "c", "a"}) {
    std::string json = spans_json("{}");
    json.replace(json.find(R"("s")"), 3, fmt::format(R"("{}")", service));
    metrics.passed(otlp::Signal::traces, json);
  }
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  harness.clock().advance(1min);
  REQUIRE(harness.wait_until(
      [&] { return harness.metric("otelcol_connector_spanmetrics_evicted_series_total") == 2; }));
  const std::string first = metrics.passed();
  for (const char* service : {R"("a")", R"("b")", R"("c")"}) CHECK(first.contains(service));
  harness.stop();
  const std::string second = metrics.passed();
  CHECK(!second.contains(R"("b")"));
  CHECK(second.contains(R"("asInt":"2")"));
}

TEST_CASE("otelcol.connector.spanmetrics begins anew with a resource that has gone") {
  std::string arguments = "histogram {\n disable = true\n explicit {}\n}\n";
  bool is_reloaded = false;
  SUBCASE("with its deltas") { arguments += "aggregation_temporality = \"DELTA\""; }
  SUBCASE("for another one") { arguments += "resource_metrics_cache_size = 1"; }
  SUBCASE("in a reload") { is_reloaded = true; }
  TestProcessor metrics(otelcol_connector_spanmetrics, arguments);
  ComponentHarness& harness = metrics.harness();
  harness.start();
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  std::string request = spans_json("{}");
  REQUIRE(metrics.send(otlp::Signal::traces, request));
  harness.clock().advance(50s);
  REQUIRE(metrics.send(otlp::Signal::traces, request.replace(request.find(R"("s")"), 3, R"("t")")));
  if (is_reloaded) {
    REQUIRE(metrics.update(arguments + "namespace = \"other\""));
  } else {
    harness.clock().advance(10s);
  }
  REQUIRE(harness.wait_until([&] { return metrics.consumer().items() > 0; }));
  for (int i = 0; i < 3; ++i) REQUIRE(metrics.send(otlp::Signal::traces, spans_json("{}")));
  harness.stop();
  CHECK(metrics.passed().contains(R"("asInt":"3")"));
}

TEST_CASE("otelcol.connector.spanmetrics knows a resource in any order of its attributes") {
  TestProcessor metrics(otelcol_connector_spanmetrics, only_delta_calls);
  metrics.harness().start();
  const std::string service = R"({"key":"service.name","value":{"stringValue":"s"}})";
  const std::string pod = R"({"key":"pod","value":{"stringValue":"p"}})";
  for (const std::string& attributes : {service + "," + pod, pod + "," + service, pod}) {
    const std::string request = R"({"resourceSpans":[{"resource":{"attributes":[)" + attributes +
                                R"(]},"scopeSpans":[{"spans":[{}]}]}]})";
    for (int i = 0; i < 2; ++i) REQUIRE(metrics.send(otlp::Signal::traces, request));
  }
  metrics.harness().stop();
  CHECK(metrics.consumer().items() == 1);
  CHECK(metrics.passed().contains(R"("asInt":"4")"));
}

TEST_CASE("otelcol.connector.spanmetrics makes one series of a number and its text") {
  TestProcessor metrics(otelcol_connector_spanmetrics,
                        std::string(only_delta_calls) + "dimension {\n name = \"code\"\n}");
  metrics.harness().start();
  metrics.passed(otlp::Signal::traces,
                 spans_json(R"({"attributes":[{"key":"code","value":{"intValue":"200"}}]},)"
                            R"({"attributes":[{"key":"code","value":{"stringValue":"200"}}]})"));
  metrics.harness().stop();
  CHECK(metrics.consumer().items() == 1);
  CHECK(metrics.passed().contains(R"("asInt":"2")"));
}

}  // namespace otelcol
}  // namespace alloy
