#include "base/protobuf.h"
#include "components/otelcol/exporter/jaeger/post_spans.h"
#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy::otelcol {

TEST_CASE("each resource with spans is a request for Jaeger, whose ids have their full length") {
  const auto encoded = wire::otlp_from_json(otlp::Signal::traces, R"({"resourceSpans":[
      {"scopeSpans":[{"spans":[{"name":"a"}]},{"spans":[{"name":"b","links":[{}]}]}]},
      {"scopeSpans":[{}]},
      {"scopeSpans":[{"spans":[{"name":"c","startTimeUnixNano":"9","endTimeUnixNano":"1"}]}]}]})");
  REQUIRE(encoded);
  OutputBudget budget(1 << 20);
  const auto requests = exporter_jaeger::to_post_spans(*encoded, budget);
  REQUIRE(requests.size() == 2);
  CHECK(requests[0].items == 2);
  ProtobufReader request(requests[1].encoded);
  REQUIRE(request.next());
  ProtobufReader batch(request.bytes());
  REQUIRE(batch.next());
  std::map<uint32_t, std::string_view> fields;
  for (ProtobufReader span(batch.bytes()); span.next();) fields[span.field()] = span.bytes();
  CHECK(fields[1] == std::string(16, '\0'));
  CHECK(fields[2] == std::string(8, '\0'));
  CHECK(fields[3] == "c");
  CHECK(fields[7].empty());  // A span that ends before its start has no duration.
}

}  // namespace alloy::otelcol
