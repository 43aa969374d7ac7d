#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_filter;

namespace otelcol {

TEST_CASE("otelcol.processor.filter drops what a condition holds for, and counts it") {
  TestProcessor filter(otelcol_processor_filter, R"(
logs {
  log_record = [`body == "a"`, `severity_number > 20`]
}
)");
  const std::string rest = filter.passed(
      otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"a"}},{"body":{"stringValue":"b"}},)"
                                    R"({"body":{"stringValue":"c"},"severityNumber":21})"));
  CHECK(rest.contains(R"("stringValue":"b")"));
  CHECK(!rest.contains(R"("stringValue":"a")"));
  CHECK(!rest.contains(R"("stringValue":"c")"));
  CHECK(filter.harness().metric("otelcol_processor_filter_logs_filtered_total") == 2);
  CHECK(filter.harness().shown_debug_info().contains(R"(body == \"a\")"));
  CHECK(filter.harness().metric("otelcol_statement_dropped_total") == 1);  // By the first one.
  CHECK(filter.passed(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"a"}})")).empty());
}

TEST_CASE("otelcol.processor.filter drops events without their span, and metrics without points") {
  TestProcessor filter(otelcol_processor_filter, R"(
traces {
  spanevent = [`name == "e"`]
}
metric_conditions {
  conditions = [`datapoint.value_int == 1`]
}
)");
  const std::string spans = filter.passed(
      otlp::Signal::traces, spans_json(R"({"name":"a","events":[{"name":"e"},{"name":"f"}]})"));
  CHECK(spans.contains(R"("name":"a")"));
  CHECK(!spans.contains(R"("name":"e")"));
  const std::string metrics =
      filter.passed(otlp::Signal::metrics,
                    metrics_json(R"({"name":"m","gauge":{"dataPoints":[{"asInt":"1"}]}},)"
                                 R"({"name":"n","gauge":{"dataPoints":[{"asInt":"2"}]}})"));
  CHECK(!metrics.contains(R"("name":"m")"));
  CHECK(metrics.contains(R"("name":"n")"));
}

TEST_CASE("otelcol.processor.filter refuses a context that doesn't exist when it runs") {
  ComponentHarness filter(otelcol_processor_filter);
  const auto updated = filter.update(R"(
trace_conditions {
  context    = "x"
  conditions = []
}
output { }
)");
  REQUIRE(!updated);
  CHECK(updated.error().message().contains(R"(unknown context "x")"));
}

TEST_CASE("otelcol.processor.filter finds the context of each condition by itself") {
  TestProcessor filter(otelcol_processor_filter, R"(
trace_conditions {
  conditions = [`span.name == "a"`, `spanevent.name == "e"`]
}
)");
  const std::string spans = filter.passed(
      otlp::Signal::traces, spans_json(R"({"name":"a","events":[{"name":"g"}]},)"
                                       R"({"name":"b","events":[{"name":"e"},{"name":"f"}]})"));
  CHECK(!spans.contains(R"("name":"a")"));
  CHECK(spans.contains(R"("name":"b")"));
  CHECK(!spans.contains(R"("name":"e")"));
  CHECK(spans.contains(R"("name":"f")"));
}

}  // namespace otelcol
}  // namespace alloy
