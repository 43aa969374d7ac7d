#include "components/otelcol/shared/testing/test_requests.h"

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

TEST_CASE("otelcol.connector.spanlogs refuses to write a large attribute for many spans") {
  TestProcessor logs(otelcol_connector_spanlogs, "spans = true\nprocess_attributes = [\"large\"]");
  const auto sent = send_encoded(logs.harness(), otlp::Signal::traces,
                                 items_of_large_resource(otlp::Signal::traces, 1'000'000, 200));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(logs.harness().metric("otelcol_processor_rejected_items_total") == 200);
}

}  // namespace otelcol
}  // namespace alloy
