#include "base/memory/memory_budget.h"
#include "components/otelcol/shared/testing/test_requests.h"

namespace alloy {

extern const ComponentType otelcol_processor_interval;

namespace otelcol {

TEST_CASE("otelcol.processor.interval keeps the last point of a series until the interval ends") {
  TestProcessor interval(otelcol_processor_interval, "passthrough {\n summary = true\n}");
  const auto gauge_at = [](int time, int value) {
    return metrics_json(fmt::format(
        R"({{"name":"m","gauge":{{"dataPoints":[{{"timeUnixNano":"{}","asInt":"{}"}}]}}}},)"
        R"({{"name":"s","summary":{{"dataPoints":[{{"count":"3"}}]}}}})",
        time, value));
  };
  interval.harness().start();
  const std::string at_once = interval.passed(otlp::Signal::metrics, gauge_at(20, 2));
  CHECK(at_once.contains(R"("name":"s")"));
  CHECK(!at_once.contains(R"("name":"m")"));
  interval.passed(otlp::Signal::metrics, gauge_at(10, 1));
  interval.harness().stop();
  const std::string later = interval.passed();
  CHECK(later.contains(R"("asInt":"2")"));
  CHECK(!later.contains(R"("asInt":"1")"));
}

TEST_CASE("a reload that shortens the interval takes effect at once") {
  TestProcessor processor(otelcol_processor_interval, R"(interval = "100000h")");
  ComponentHarness& harness = processor.harness();
  harness.start();
  processor.passed(otlp::Signal::metrics,
                   metrics_json(R"({"name":"m","gauge":{"dataPoints":[{"asInt":"1"}]}})"));
  REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() > 0; }));
  REQUIRE(processor.update(R"(interval = "1s")"));
  CHECK(harness.wait_until([&] {
    harness.clock().advance(1s);
    return processor.passed().contains(R"("name":"m")");
  }));
}

TEST_CASE("otelcol.processor.interval keeps its points until they are taken") {
  TestProcessor interval(otelcol_processor_interval, "");
  const std::string gauge =
      metrics_json(R"({"name":"m","unit":"s","gauge":{"dataPoints":[{"asInt":"1"}]}})");
  CHECK(pass_after_outage(interval, otlp::Signal::metrics, gauge)
            .contains(R"("name":"m","unit":"s","gauge":{"dataPoints":[{"asInt":"1"}]})"));
}

TEST_CASE("otelcol.processor.interval keeps the same series of two tenants apart") {
  check_tenants_stay_apart(
      otelcol_processor_interval, "", otlp::Signal::metrics, [](const char* tenant) {
        return metrics_json(fmt::format(
            R"({{"name":"m","description":"{}","gauge":{{"dataPoints":[{{}}]}}}})", tenant));
      });
}

TEST_CASE("otelcol.processor.interval holds a share of the memory, and passes it on in pieces") {
  MemoryBudget memory(12 << 20, real_clock(), [] { return uint64_t{0}; });
  TestProcessor interval(otelcol_processor_interval, "", memory);
  interval.harness().start();
  for (int i = 0; i < 50; ++i) {
    const std::string gauge = fmt::format(
        R"({{"name":"m","gauge":{{"dataPoints":[{{"attributes":[{{"key":"{}"}}]}}]}}}})",
        std::string(100'000, 'x') + std::to_string(i));
    CHECK(interval.passed(otlp::Signal::metrics, metrics_json(gauge)).empty() == (i < 42));
  }
  // A stop would leave on disk what a busy machine can't send within the time for draining.
  CHECK(interval.harness().wait_until([&] {
    interval.harness().clock().advance(1min);
    return interval.consumer().items() >= 50;
  }));
  interval.harness().stop();
  CHECK(interval.consumer().items() == 50);
  CHECK(interval.consumer().take().size() == 4);
}

TEST_CASE("a known series that outgrows the room is passed on, also when it comes again") {
  MemoryBudget memory(12 << 20, real_clock(), [] { return uint64_t{0}; });
  TestProcessor interval(otelcol_processor_interval, "", memory);
  interval.harness().start();
  const auto passed = [&](std::string_view name, int time, size_t bytes) {
    const std::string gauge =
        fmt::format(R"({{"name":"{}","gauge":{{"dataPoints":[{{"timeUnixNano":{},)"
                    R"("exemplars":[{{"filteredAttributes":[{{"key":"{}"}}]}}]}}]}}}})",
                    name, time, std::string(bytes, 'x'));
    return !interval.passed(otlp::Signal::metrics, metrics_json(gauge)).empty();
  };
  CHECK(!passed("a", 1, 1));
  CHECK(!passed("b", 1, 6 << 20));
  CHECK(passed("a", 2, 100));
  CHECK(passed("a", 2, 100));
  CHECK(!passed("a", 1, 1));
  interval.harness().stop();
}

TEST_CASE("otelcol.processor.interval keeps a resource once for all its points") {
  TestProcessor interval(otelcol_processor_interval, "");
  interval.harness().start();
  REQUIRE(send_encoded(interval.harness(), otlp::Signal::metrics,
                       items_of_large_resource(otlp::Signal::metrics, 150'000, 3000)));
  CHECK(interval.consumer().items() == 0);
  interval.harness().stop();
  CHECK(interval.consumer().items() == 3000);
  CHECK(interval.passed().size() < 500'000);
}

}  // namespace otelcol
}  // namespace alloy
