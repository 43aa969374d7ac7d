#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_transform;

namespace otelcol {

TEST_CASE("otelcol.processor.transform changes what its statements name") {
  TestProcessor transform(otelcol_processor_transform, R"(
log_statements {
  context    = "log"
  conditions = [`body != "b"`]
  statements = [`set(attributes["service"], resource.attributes["service.name"])`]
}
statements {
  trace = [`set(span.name, Concat(["x", span.name], "-")) where span.kind == SPAN_KIND_SERVER`]
}
)");
  const std::string logs =
      transform.passed(otlp::Signal::logs,
                       logs_json(R"({"body":{"stringValue":"a"}},{"body":{"stringValue":"b"}})"));
  CHECK(logs.contains(R"([{"key":"service","value":{"stringValue":"s"}}])"));
  CHECK(logs.find(R"("key":"service",)") == logs.rfind(R"("key":"service",)"));
  const std::string spans =
      transform.passed(otlp::Signal::traces, spans_json(R"({"name":"a","kind":2},{"name":"b"})"));
  CHECK(spans.contains(R"("name":"x-a")"));
  CHECK(spans.contains(R"("name":"b")"));
}

TEST_CASE("otelcol.processor.transform refuses a batch where errors are propagated") {
  TestProcessor transform(otelcol_processor_transform, R"(
error_mode = "propagate"
log_statements {
  context    = "log"
  statements = [`set(body, ParseJSON(body))`]
}
)");
  CHECK(!transform.send(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"no json"}})")));
  CHECK(transform.passed().empty());
  CHECK(transform.send(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"{}"}})")));
}

TEST_CASE("otelcol.processor.transform names all mistakes of its statements") {
  TestProcessor transform(otelcol_processor_transform, "");
  const auto refused = transform.update(R"(
log_statements {
  context    = "log"
  statements = [`set(nope, 1)`, `sett(body, 1)`]
}
)");
  REQUIRE(!refused);
  CHECK(refused.error().message().contains("nope"));
  CHECK(refused.error().message().contains("sett"));
}

TEST_CASE("otelcol.processor.transform tells how many items each statement matched and changed") {
  TestProcessor transform(otelcol_processor_transform, R"(
log_statements {
  context    = "log"
  statements = [
    `set(attributes["a"], "new") where body != "c"`,
    `delete_key(attributes, "gone")`,
  ]
}
)");
  const auto record = [](std::string_view body, std::string_view a) {
    return fmt::format(R"({{"body":{{"stringValue":"{}"}},"attributes":[{{"key":"a",)"
                       R"("value":{{"stringValue":"{}"}}}}]}})",
                       body, a);
  };
  transform.passed(otlp::Signal::logs, logs_json(record("a", "old") + "," + record("b", "new") +
                                                 "," + record("c", "old")));
  const std::string shown = transform.harness().shown_debug_info();
  CHECK_MESSAGE(
      shown.contains(R"("name":"changed","type":"attr","value":{"type":"number","value":1})"),
      shown);
  CHECK(transform.harness().metric("otelcol_statement_applied_total") == 2);
  CHECK(transform.harness().metric("otelcol_statement_changed_total") == 1);
  CHECK(transform.harness().metric("otelcol_statement_dropped_total") == 0);
}

}  // namespace otelcol
}  // namespace alloy
