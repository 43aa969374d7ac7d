#include "components/otelcol/exporter/loadbalancing/routing.h"

#include <doctest/doctest.h>

#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy::otelcol::loadbalancing {
namespace {

std::string encoded_of(otlp::Signal signal, std::string_view json) {
  return wire::otlp_from_json(signal, json).value();
}

}  // namespace

TEST_CASE("the ring gives each key to whom the original gives it") {
  const std::vector<std::string> names = {"backend-1:4317", "backend-2:4317", "backend-3"};
  const HashRing ring(names);
  // Computed by a model that agrees with recorded behaviour.
  CHECK(names[ring.owner("a")] == "backend-1:4317");
  CHECK(names[ring.owner("b")] == "backend-3");
  CHECK(names[ring.owner("trace")] == "backend-2:4317");
  CHECK(names[ring.owner("service.name=web|")] == "backend-3");
  CHECK(names[ring.owner("xxxxxxxxxxxxxxxxxxxx")] == "backend-2:4317");
}

TEST_CASE("the spans of a trace stay together, and nothing is lost") {
  const HashRing ring({"a", "b", "c"});
  std::string spans;
  for (int i = 0; i < 60; ++i) {
    spans += fmt::format(R"({}{{"traceId":"0000000000000000000000000000{:04x}",)"
                         R"("spanId":"00000000000000{:02x}","name":"n"}})",
                         i == 0 ? "" : ",", i % 20 + 1, i + 1);
  }
  const std::string encoded = encoded_of(otlp::Signal::traces, spans_json(spans));
  const auto parts = route({RoutingKey::trace_id}, ring, otlp::Signal::traces, encoded);
  CHECK(parts.size() == 3);
  size_t items = 0;
  for (const RoutedPart& part : parts) {
    items += part.items;
    CHECK(part.items % 3 == 0);
    CHECK(part.encoded.contains("service.name"));
  }
  CHECK(items == 60);
}

TEST_CASE("one backend gets the request as it came") {
  const HashRing ring({"a"});
  const std::string encoded =
      encoded_of(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"x"}})"));
  const auto parts = route({RoutingKey::service}, ring, otlp::Signal::logs, encoded);
  REQUIRE(parts.size() == 1);
  CHECK(parts.front().encoded == encoded);
}

TEST_CASE("by signal, spans part by their traces and log records stay with their service") {
  const HashRing ring({"a", "b", "c"});
  std::string items;
  for (int i = 1; i <= 30; ++i)
    items += fmt::format(R"({}{{"traceId":"{:032x}"}})", i == 1 ? "" : ",", i);
  const auto parts = [&](RoutingKey key, otlp::Signal signal, std::string_view json) {
    return route({key}, ring, signal, encoded_of(signal, json)).size();
  };
  CHECK(parts(RoutingKey::by_signal, otlp::Signal::traces, spans_json(items)) == 3);
  CHECK(parts(RoutingKey::by_signal, otlp::Signal::logs, logs_json(items)) == 1);
  CHECK(parts(RoutingKey::resource, otlp::Signal::logs, logs_json(items)) == 1);
}

TEST_CASE("the points of a metric part by their streams") {
  const HashRing ring({"a", "b", "c"});
  std::string points;
  for (int i = 0; i < 30; ++i) {
    points += fmt::format(R"({}{{"asDouble":{},"timeUnixNano":"1","attributes":[{{"key":"k",)"
                          R"("value":{{"stringValue":"{}"}}}}]}})",
                          i == 0 ? "" : ",", i, i);
  }
  const std::string encoded = encoded_of(
      otlp::Signal::metrics, metrics_json(R"({"name":"m","unit":"s","sum":{"isMonotonic":true,)"
                                          R"("aggregationTemporality":2,"dataPoints":[)" +
                                          points + "]}}"));
  size_t items = 0;
  for (const RoutedPart& part :
       route({RoutingKey::stream_id}, ring, otlp::Signal::metrics, encoded)) {
    items += part.items;
    std::string json;
    wire::append_otlp_json(otlp::Signal::metrics, part.encoded, json);
    CHECK(json.contains(R"("isMonotonic":true)"));
    CHECK(json.contains(R"("unit":"s")"));
  }
  CHECK(items == 30);
}

}  // namespace alloy::otelcol::loadbalancing
