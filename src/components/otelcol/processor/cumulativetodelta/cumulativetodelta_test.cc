#include "components/otelcol/shared/processing/series_table.h"
#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_cumulativetodelta;

namespace otelcol {

namespace {

std::string sum_at(int time, int value, int start = 1) {
  return metrics_json(fmt::format(
      R"({{"name":"m","sum":{{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[)"
      R"({{"startTimeUnixNano":"{}","timeUnixNano":"{}","asInt":"{}"}}]}}}})",
      start, time, value));
}

}  // namespace

TEST_CASE("otelcol.processor.cumulativetodelta passes differences, and none over a reset") {
  TestProcessor deltas(otelcol_processor_cumulativetodelta, "");
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(10, 100)).empty());
  const std::string second = deltas.passed(otlp::Signal::metrics, sum_at(20, 107));
  CHECK(second.contains(R"("asInt":"7")"));
  CHECK(second.contains(R"("startTimeUnixNano":"10")"));
  CHECK(second.contains(R"("aggregationTemporality":1)"));
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(30, 3)).empty());
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(40, 8)).contains(R"("asInt":"5")"));
}

TEST_CASE("otelcol.processor.cumulativetodelta gives the same difference when points come again") {
  TestProcessor deltas(otelcol_processor_cumulativetodelta, "");
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(10, 100)).empty());
  const DeliveryPointer delivery = Delivery::create({});
  deltas.consumer().set_full(true);
  CHECK_FALSE(deltas.send(otlp::Signal::metrics, sum_at(20, 107), delivery));
  deltas.consumer().set_full(false);
  CHECK(deltas.send(otlp::Signal::metrics, sum_at(20, 107), delivery));
  CHECK(deltas.passed().contains(R"("asInt":"7")"));
}

TEST_CASE("otelcol.processor.cumulativetodelta steps back over batches that fail after a while") {
  TestProcessor deltas(otelcol_processor_cumulativetodelta, "");
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(10, 100)).empty());
  deltas.consumer().refuse(Refusal());
  CHECK(deltas.send(otlp::Signal::metrics, sum_at(20, 107), Delivery::create({})));
  deltas.consumer().refuse(std::nullopt);
  CHECK(deltas.send(otlp::Signal::metrics, sum_at(20, 107), Delivery::create({})));
  CHECK(deltas.passed().contains(R"("asInt":"7")"));
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(30, 110)).contains(R"("asInt":"3")"));
}

TEST_CASE("a table of series stops growing while memory is tight, if it takes much of it") {
  ManualClock clock;
  uint64_t used = 0;
  MemoryBudget memory(4096, clock, [&] { return used; });
  SeriesTable<int> table(&memory);
  const auto add = [&](uint64_t key) {
    return table.find_or_add(otlp::Digest().add(key), clock.steady(), 100) != nullptr;
  };
  CHECK((add(1) && add(2) && add(3)));
  used = 3400;
  clock.advance(1s);
  CHECK(add(3));
  CHECK_FALSE(add(4));
  MetricRegistry metrics;
  const auto replace = [&](uint64_t key) {
    return table.find_or_replace(otlp::Digest().add(key), clock.steady(), 100,
                                 metrics.counter("replaced_total", "Replaced.")) != nullptr;
  };
  CHECK_FALSE(replace(4));
  CHECK(replace(1));
  clock.advance(5min);
  CHECK(replace(4));
  CHECK(table.size() == 3);
}

TEST_CASE("otelcol.processor.cumulativetodelta leaves metrics that aren't chosen") {
  TestProcessor deltas(otelcol_processor_cumulativetodelta, R"(
    exclude {
      metrics    = ["^m$"]
      match_type = "regexp"
    })");
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(10, 100)).contains(R"("asInt":"100")"));
}

TEST_CASE("otelcol.processor.cumulativetodelta begins again with a process that restarted") {
  TestProcessor deltas(otelcol_processor_cumulativetodelta, R"(initial_value = "keep")");
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(10, 100)).contains(R"("asInt":"100")"));
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(30, 103, 20)).contains(R"("asInt":"103")"));
  CHECK(deltas.passed(otlp::Signal::metrics, sum_at(40, 105, 20)).contains(R"("asInt":"2")"));
  CHECK(deltas.update("include {\n metric_types = [\"exponentialhistogram\"]\n}"));
  const auto refused = deltas.update("include {\n metric_types = [\"gauge\"]\n}");
  REQUIRE(!refused);
  CHECK(refused.error().message().contains(R"(metric_types must be one of "sum" and "histogram")"));
}

TEST_CASE("otelcol.processor.cumulativetodelta leaves a gauge alone that has a temporality") {
  TestProcessor processor(otelcol_processor_cumulativetodelta, "");
  const std::string passed = processor.passed(
      otlp::Signal::metrics,
      metrics_json(
          R"({"name":"m","gauge":{"aggregationTemporality":2,"dataPoints":[)"
          R"({"timeUnixNano":"1","asDouble":4.5},{"timeUnixNano":"2","asDouble":2.5}]}})"));
  CHECK(passed.contains(R"("asDouble":4.5)"));
  CHECK(passed.contains(R"("asDouble":2.5)"));
}

}  // namespace otelcol
}  // namespace alloy
