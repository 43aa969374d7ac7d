#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_processor_span;

namespace otelcol {

TEST_CASE("otelcol.processor.span names spans after attributes and finds attributes in names") {
  TestProcessor span(otelcol_processor_span, R"(
name {
  from_attributes = ["service", "path"]
  separator       = ":"
  to_attributes {
    rules = [`/user/(?P<id>\d+)`]
  }
}
status {
  code        = "Error"
  description = "seen"
}
)");
  const std::string spans = span.passed(otlp::Signal::traces, spans_json(R"(
    {"name":"a","attributes":[{"key":"service","value":{"stringValue":"s"}},
      {"key":"path","value":{"stringValue":"/user/7/x"}}]},
    {"name":"b","attributes":[{"key":"service","value":{"stringValue":"s"}}]})"));
  CHECK(spans.contains(R"("name":"s:/user/{id}/x")"));
  CHECK(spans.contains(R"({"key":"id","value":{"stringValue":"7"}})"));
  CHECK(spans.contains(R"("name":"b")"));
  CHECK(spans.contains(R"("message":"seen")"));
}

TEST_CASE("otelcol.processor.span writes all digits of a number into the name") {
  TestProcessor span(otelcol_processor_span, "name {\n from_attributes = [\"n\"]\n}");
  const auto name_for = [&](std::string_view number) {
    return span.passed(
        otlp::Signal::traces,
        spans_json(fmt::format(R"({{"attributes":[{{"key":"n","value":{{"doubleValue":{}}}}}]}})",
                               number)));
  };
  CHECK(name_for("2.5e22").contains(R"("name":"25000000000000000000000")"));
  CHECK(name_for("1e-7").contains(R"("name":"0.0000001")"));
}

}  // namespace otelcol
}  // namespace alloy
