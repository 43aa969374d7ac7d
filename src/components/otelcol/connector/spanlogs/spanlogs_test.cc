#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_spanlogs;

namespace otelcol {

TEST_CASE("otelcol.connector.spanlogs writes a line for each root span, with labels") {
  TestProcessor lines(otelcol_connector_spanlogs, R"(
    roots           = true
    span_attributes = ["path"]
    labels          = ["svc", "missing"])");
  const std::string logs = lines.passed(otlp::Signal::traces, spans_json(R"(
    {"traceId":"0102030405060708090a0b0c0d0e0f10","name":"GET /","startTimeUnixNano":"5",
     "endTimeUnixNano":"12","status":{"code":2},
     "attributes":[{"key":"path","value":{"stringValue":"/"}}]},
    {"traceId":"0102030405060708090a0b0c0d0e0f10","parentSpanId":"0102030405060708"})"));
  CHECK(logs.contains(R"(span=\"GET /\" dur=7ns status=Error path=/ svc=s )"
                      "tid=0102030405060708090a0b0c0d0e0f10"));
  CHECK(logs.contains(R"({"key":"traces","value":{"stringValue":"root"}})"));
  CHECK(logs.contains(R"({"key":"svc","value":{"stringValue":"s"}})"));
  CHECK(!logs.contains("missing"));
  CHECK(logs.find(R"("body")") == logs.rfind(R"("body")"));
}

}  // namespace otelcol
}  // namespace alloy
