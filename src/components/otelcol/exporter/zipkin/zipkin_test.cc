#include "components/otelcol/exporter/zipkin/zipkin_json.h"
#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy::otelcol {

TEST_CASE("spans for Zipkin have microseconds and tags, and those without ids are left out") {
  const auto encoded = wire::otlp_from_json(otlp::Signal::traces, spans_json(R"(
      {"traceId":"000000000000000000000000000000a1","spanId":"00000000000000b2","name":"get",
       "kind":3,"startTimeUnixNano":"5000","endTimeUnixNano":"5010","status":{"code":2}},
      {"name":"lost"})"));
  REQUIRE(encoded);
  const auto spans = exporter_zipkin::to_zipkin_json(*encoded, "other");
  REQUIRE(spans);
  CHECK(spans->without_id == 1);
  CHECK(spans->json ==
        R"([{"traceId":"000000000000000000000000000000a1","id":"00000000000000b2","name":"get",)"
        R"("kind":"CLIENT","timestamp":5,"duration":1,"localEndpoint":{"serviceName":"s"},)"
        R"("tags":{"error":"true","otel.status_code":"STATUS_CODE_ERROR"}}])");
}

}  // namespace alloy::otelcol
