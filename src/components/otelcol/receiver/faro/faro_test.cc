#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_faro;

TEST_CASE("otelcol.receiver.faro makes records and spans of what a page sends") {
  otelcol::TestReceiver receiver(otelcol_receiver_faro, R"(
      endpoint = "ADDRESS"
      output {
        logs   = [test]
        traces = [test]
      })");
  const auto answer = receiver.post("/collect", R"({
      "logs": [{"message": "hello", "level": "info", "timestamp": "2024-05-06T07:08:09Z",
                "trace": {"trace_id": "0102030405060708090a0b0c0d0e0f10",
                          "span_id": "0102030405060708"}}],
      "exceptions": [{"type": "TypeError", "value": "no user 0xff", "fatal": true,
                      "action": {"name": "buy"}},
                     {"type": "TypeError", "value": "no user 0xaa"}],
      "traces": {"resourceSpans": [{"scopeSpans": [{"spans": [{"name": "click"}]}]}]},
      "meta": {"app": {"name": "shop", "version": "1.2", "environment": "test", "bundleId": "b"},
               "browser": {"brands": [{"brand": "Firefox", "version": "1"}]},
               "device": {"type": "phone"}, "os": {"name": "Linux"}, "geo": {"city": "Rome"}}})",
                                    "application/json");
  CHECK(answer.status == 202);
  const auto batches = receiver.take(2);
  const std::string telemetry = batches[0] + batches[1];
  for (const char* expected :
       {R"("key":"service.name","value":{"stringValue":"shop"})", R"("name":"click")",
        "timestamp=2024-05-06T07:08:09Z kind=log level=info message=hello traceID=", "fatal=true",
        "action_name=buy", "browser_brand_0_brand=Firefox", "device_type=phone", "os_name=Linux",
        "geo_city=Rome", R"("key":"app_bundle_id","value":{"stringValue":"b"})",
        R"("key":"deployment.environment","value":{"stringValue":"test"})",
        R"("traceId":"0102030405060708090a0b0c0d0e0f10")",
        R"("key":"kind","value":{"stringValue":"exception"})", R"("key":"hash")"})
    CHECK_MESSAGE(telemetry.contains(expected), expected, " in ", telemetry);
  // Exceptions that differ in an address alone have the same hash.
  const size_t first = telemetry.find(R"({"key":"hash")");
  const size_t second = telemetry.find(R"({"key":"hash")", first + 1);
  REQUIRE(second != std::string::npos);
  CHECK(telemetry.substr(first, 60) == telemetry.substr(second, 60));
  CHECK(receiver.harness.metric("otelcol_faro_exception_ingested_total") == 2);
}

TEST_CASE("otelcol.receiver.faro says what is wrong with a request") {
  otelcol::TestReceiver receiver(otelcol_receiver_faro, R"(
      endpoint = "ADDRESS"
      output { logs = [test] })");
  CHECK(receiver.fetch("GET", "/", "").status == 405);
  CHECK(receiver.post("/", "{}", "text/plain").status == 415);
  const auto broken = receiver.post("/", "{", "application/json");
  CHECK(broken.status == 400);
  CHECK(broken.body.contains("failed to parse Faro payload"));
  receiver.consumer->refuse(Refusal{.message = "no", .is_permanent = true});
  CHECK(receiver.post("/", R"({"logs": [{"message": "x"}]})", "application/json").status == 400);
}

}  // namespace alloy
