#include <doctest/doctest.h>

#include "components/otelcol/receiver/zipkin/formats.h"
#include "components/otelcol/receiver/zipkin/internet_address.h"
#include "components/otelcol/receiver/zipkin/testing/test_payloads.h"
#include "components/otelcol/shared/testing/test_receiver.h"
#include "text/base64.h"

namespace alloy {

extern const ComponentType otelcol_receiver_zipkin;

namespace otelcol {
namespace {

using namespace receiver_zipkin;

std::string unpack(std::string_view text) {
  return decode_base64(text, Base64Alphabet::standard).value();
}

std::string spans_json(const Result<otlp::Part>& part) {
  REQUIRE_MESSAGE(part, part.error().message());
  std::string json;
  wire::append_otlp_json(otlp::Signal::traces, part->encoded, json);
  return json;
}

}  // namespace

TEST_CASE("version 2 means the same in JSON and protobuf") {
  const std::string json = spans_json(read_v2_json(v2_json, TagTypes::text));
  CHECK(json == spans_json(read_v2_protobuf(unpack(v2_protobuf), TagTypes::text)));
  CAPTURE(json);
  CHECK(json.contains(R"({"key":"service.name","value":{"stringValue":"shop"}})"));
  CHECK(json.contains(R"("scope":{"name":"lib","version":"1.2"})"));
  CHECK(json.contains(R"("parentSpanId":"000000000000000a")"));
  CHECK(json.contains(R"("name":"sql","kind":3)"));
  CHECK(json.contains(R"("status":{"code":2})"));
  CHECK(json.contains(R"({"key":"http.status_code","value":{"stringValue":"200"}})"));
}

TEST_CASE("tags become numbers and booleans if that is asked for") {
  const std::string json = spans_json(read_v2_json(v2_json, TagTypes::parsed));
  CHECK(json.contains(R"({"key":"http.status_code","value":{"intValue":"200"}})"));
  CHECK(json.contains(R"({"key":"ok","value":{"boolValue":true}})"));
  CHECK(json.contains(R"({"key":"rate","value":{"doubleValue":0.5}})"));
}

TEST_CASE("addresses of IPv6 get their canonical form") {
  Scratch scratch;
  using receiver_zipkin::keep_ipv6_text;
  CHECK(keep_ipv6_text(scratch, "2001:0DB8:0:0:0:0:0:0042") == "2001:db8::42");
  CHECK(keep_ipv6_text(scratch, "::10.0.0.1") == "::a00:1");
  CHECK(keep_ipv6_text(scratch, "::ffff:10.0.0.1") == "10.0.0.1");
  CHECK(keep_ipv6_text(scratch, "none") == "none");
}

TEST_CASE("a status of version 2 is in the tags") {
  const auto status_of = [](std::string_view tags) {
    const std::string json = spans_json(read_v2_json(
        R"([{"traceId":"1","id":"a","tags":{)" + std::string(tags) + "}}]", TagTypes::text));
    const size_t at = json.find("\"status\":{\"code\":");
    return at == std::string::npos ? 0 : std::atoi(json.c_str() + at + 17);
  };
  CHECK(status_of(R"("otel.status_code":"Ok")") == 1);
  CHECK(status_of(R"("otel.status_code":"STATUS_CODE_ERROR")") == 2);
  CHECK(status_of(R"("error":"no rows")") == 2);
  CHECK(status_of(R"("http.status_code":"500")") == 0);
}

TEST_CASE("spans of one service stand together, their own resources apart") {
  const auto spans = [](std::string_view host) {
    return R"({"traceId":"1","id":"a","localEndpoint":{"serviceName":"s"},"tags":{"host.name":")" +
           std::string(host) + "\"}}";
  };
  const std::string json = spans_json(read_v2_json(
      "[" + spans("h1") + "," + spans("h2") + "," + spans("h1") + "]", TagTypes::text));
  size_t resources = 0;
  for (size_t at = 0; (at = json.find("\"resource\"", at)) != std::string::npos; ++at) ++resources;
  CHECK(resources == 2);
  CHECK(json.contains(R"({"key":"host.name","value":{"stringValue":"h2"}})"));
}

TEST_CASE("annotations of version 1 say kind, time and place") {
  const std::string json = spans_json(read_v1_thrift(unpack(v1_thrift)));
  CAPTURE(json);
  CHECK(json.contains(R"({"key":"ipv4","value":{"stringValue":"10.0.0.1"}})"));
  CHECK(json.contains(R"("name":"get","kind":2)"));
  CHECK(json.contains(R"({"key":"n","value":{"intValue":"7"}})"));
  CHECK(json.contains(R"("endTimeUnixNano":"1750000000001500000")"));
  CHECK(json.contains(R"("name":"flush")"));
}

TEST_CASE("otelcol.receiver.zipkin answers by what became of the spans") {
  TestReceiver receiver(otelcol_receiver_zipkin, R"(
    endpoint = "ADDRESS"
    output {
      traces = [test]
    }
  )");
  CHECK(receiver.post("/api/v2/spans", v2_json, "application/json").status == 202);
  CHECK(receiver.post("/api/v1/spans", unpack(v1_thrift), "application/x-thrift").status == 202);
  CHECK(receiver.take(2)[1].contains(R"("name":"get")"));
  CHECK(receiver.post("/api/v2/spans", R"([{"id":"1"}])", "application/json").status == 400);
  receiver.consumer->refuse(Refusal{.message = "no", .is_permanent = true});
  const auto refused = receiver.post("/", v2_json, "application/json");
  CHECK(refused.status == 400);
  CHECK(refused.body == "\"Bad Request\"");
}

}  // namespace otelcol
}  // namespace alloy
