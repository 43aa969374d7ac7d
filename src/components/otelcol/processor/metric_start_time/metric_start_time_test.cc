#include "base/memory/memory_budget.h"
#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_metric_start_time;

namespace otelcol {

namespace {

std::string total_at(int time_ms, int value) {
  return metrics_json(fmt::format(
      R"({{"name":"m","sum":{{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[)"
      R"({{"timeUnixNano":"{}000000","asInt":"{}"}}]}}}})",
      time_ms, value));
}

}  // namespace

TEST_CASE("otelcol.processor.metric_start_time begins a series at its first point or reset") {
  TestProcessor times(otelcol_processor_metric_start_time, "");
  const auto start_of = [&](int time_ms, int value) {
    const std::string passed = times.passed(otlp::Signal::metrics, total_at(time_ms, value));
    const size_t at = passed.find("\"startTimeUnixNano\":\"");
    return at == std::string::npos ? ""
                                   : passed.substr(at + 21, passed.find('"', at + 21) - at - 21);
  };
  CHECK(start_of(10, 100) == "10000000");
  CHECK(start_of(20, 110) == "10000000");
  CHECK(start_of(30, 5) == "29000000");
  CHECK(start_of(40, 6) == "29000000");
}

TEST_CASE("otelcol.processor.metric_start_time can count from the first point") {
  TestProcessor times(otelcol_processor_metric_start_time,
                      R"(strategy = "subtract_initial_point")");
  CHECK(!times.passed(otlp::Signal::metrics, total_at(10, 100)).contains("asInt"));
  CHECK(times.passed(otlp::Signal::metrics, total_at(20, 110)).contains(R"("asInt":"10")"));
}

TEST_CASE("otelcol.processor.metric_start_time takes points that come again for no reset") {
  TestProcessor times(otelcol_processor_metric_start_time,
                      R"(strategy = "subtract_initial_point")");
  CHECK(!times.passed(otlp::Signal::metrics, total_at(10, 100)).contains("asInt"));
  const std::string two = metrics_json(
      R"({"name":"m","sum":{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[)"
      R"({"timeUnixNano":"20000000","asInt":"110"},{"timeUnixNano":"30000000","asInt":"120"}]}})");
  times.consumer().set_full(true);
  CHECK_FALSE(times.send(otlp::Signal::metrics, two, Delivery::create({})));
  times.consumer().set_full(false);
  const std::string passed = times.passed(otlp::Signal::metrics, two);
  CHECK(passed.contains(R"("asInt":"10")"));
  CHECK(passed.contains(R"("asInt":"20")"));
}

TEST_CASE("otelcol.processor.metric_start_time passes no raw total for a series without room") {
  ManualClock clock;
  uint64_t used = 0;
  MemoryBudget memory(4096, clock, [&] { return used; });
  TestProcessor times(otelcol_processor_metric_start_time, R"(strategy = "subtract_initial_point")",
                      memory);
  const auto passed = [&](int number) {
    std::string point = total_at(10, 100);
    point.replace(point.find(R"("m")"), 3, fmt::format(R"("m{}")", number));
    return times.passed(otlp::Signal::metrics, point);
  };
  for (int i = 0; i < 10; ++i) CHECK(!passed(i).contains("asInt"));
  used = 3400;
  clock.advance(1s);
  CHECK(!passed(10).contains("asInt"));
}

TEST_CASE("otelcol.processor.metric_start_time passes over markers of missing values") {
  TestProcessor times(otelcol_processor_metric_start_time, "");
  const auto point = [&](std::string_view rest) {
    return times.passed(
        otlp::Signal::metrics,
        metrics_json(fmt::format(R"({{"name":"m","sum":{{"aggregationTemporality":2,)"
                                 R"("isMonotonic":true,"dataPoints":[{{{}}}]}}}})",
                                 rest)));
  };
  const std::string_view start = R"("startTimeUnixNano":"10000000")";
  // A point that begins when it ends has no start either.
  CHECK(point(R"("startTimeUnixNano":"10000000","timeUnixNano":"10000000","asInt":"5")")
            .contains(start));
  CHECK(point(R"("timeUnixNano":"20000000","flags":1)").contains(start));
  CHECK(point(R"("startTimeUnixNano":"30000000","timeUnixNano":"30000000","asInt":"6")")
            .contains(start));
}

}  // namespace otelcol
}  // namespace alloy
