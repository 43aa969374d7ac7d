#include "base/protobuf.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_vendor.h"
#include "text/hex.h"
#include "wire/spans/zipkin_body.h"

namespace alloy {

extern const ComponentType otelcol_exporter_zipkin;

namespace otelcol::zipkin_exporter_test {
namespace {

using Format = wire::ZipkinForm;
using Pairs = std::vector<std::pair<std::string_view, std::string_view>>;

constexpr std::string_view ids =
    R"("traceId":"000000000000000000000000000000a1","spanId":"00000000000000b2")";

std::string attributes(const Pairs& pairs) {
  std::string list;
  for (const auto& [key, value] : pairs) {
    list += fmt::format(R"({}{{"key":"{}","value":{{"stringValue":"{}"}}}})",
                        list.empty() ? "" : ",", key, value);
  }
  return fmt::format(R"("attributes":[{}])", list);
}

struct Body {
  std::string bytes;
  size_t without_id = 0;
};

Body body_of(const std::string& json, Format format = Format::json) {
  const auto encoded = wire::otlp_from_json(otlp::Signal::traces, json);
  REQUIRE(encoded);
  Body body;
  const auto add = [&](std::string_view text) {
    body.bytes += text;
    return true;
  };
  body.without_id = wire::write_zipkin_body(*encoded, format, add, "other");
  return body;
}

// Returns the JSON of a span with these members, from its local endpoint on.
std::string tail_of(std::string_view members, const Pairs& resource = {{"service.name", "s"}}) {
  const std::string json = body_of(fmt::format(R"({{"resourceSpans":[{{"resource":{{{}}},)"
                                               R"("scopeSpans":[{{"spans":[{{{},{}}}]}}]}}]}})",
                                               attributes(resource), ids, members))
                               .bytes;
  return json.substr(json.find(R"("localEndpoint")"));
}

}  // namespace

TEST_CASE("spans for Zipkin have rounded microseconds, and those without ids are left out") {
  const auto body = body_of(spans_json(fmt::format(
      R"({{{0},"name":"GET Ä","kind":3,"startTimeUnixNano":"5500","endTimeUnixNano":"5510"}},)"
      R"({{"name":"lost"}},)"
      R"({{"traceId":"ff0000000000000000000000000000a1","spanId":"00000000000000b3",)"
      R"("parentSpanId":"00000000000000b2","startTimeUnixNano":"1499","endTimeUnixNano":"3000"}})",
      ids)));
  CHECK(body.without_id == 1);
  CHECK(body.bytes ==
        R"([{"traceId":"00000000000000a1","id":"00000000000000b2","name":"get ä","kind":"CLIENT",)"
        R"("timestamp":6,"duration":1,"localEndpoint":{"serviceName":"s"}},)"
        R"({"traceId":"ff0000000000000000000000000000a1","id":"00000000000000b3",)"
        R"("parentId":"00000000000000b2","timestamp":1,"duration":2,)"
        R"("localEndpoint":{"serviceName":"s"}}])");
}

TEST_CASE("addresses and ports become Zipkin's endpoints, unless they are malformed") {
  CHECK(tail_of(attributes({{"network.local.address", "7::80:807f"},
                            {"net.host.port", "80"},
                            {"network.peer.address", "10.0.0.1"},
                            {"net.peer.port", "9000"},
                            {"peer.service", "DB"}})) ==
        R"("localEndpoint":{"serviceName":"s","ipv6":"7::80:807f","port":80},)"
        R"("remoteEndpoint":{"serviceName":"db","ipv4":"10.0.0.1","port":9000}}])");
  CHECK(tail_of(attributes({{"network.peer.address", "/run/db"},
                            {"net.peer.port", "1"},
                            {"net.host.port", "70000"}})) ==
        R"("localEndpoint":{"serviceName":"s"},"tags":{"net.host.port":"70000",)"
        R"("net.peer.port":"1","network.peer.address":"/run/db"}}])");
}

TEST_CASE("a resource without service.name names Zipkin's service in another way") {
  CHECK(tail_of(R"("kind":0)", {{"faas.name", "f"}, {"cloud.resource_id", "7"}}) ==
        R"("localEndpoint":{"serviceName":"f"},)"
        R"("tags":{"faas.id":"7","otlp.service.name.source":"faas.name"}}])");
  CHECK(tail_of(R"("kind":0)", {}) == R"("localEndpoint":{"serviceName":"other"}}])");
}

TEST_CASE("what Zipkin has no field for becomes a tag or an annotation") {
  CHECK(tail_of(R"("kind":1,"traceState":"a=b","status":{"code":2,"message":"bad"})")
            .contains(R"({"error":"true","otel.status_code":"STATUS_CODE_ERROR",)"
                      R"("otel.status_description":"bad","span.kind":"internal",)"
                      R"("w3c.tracestate":"a=b"})"));
  CHECK(tail_of(attributes({{"error", "false"}, {"http.response.status_code", "200"}}))
            .contains(R"("tags":{"http.response.status_code":"200","http.status_code":"200"})"));
  CHECK(
      tail_of(fmt::format(R"("links":[{{{}}}])", ids))
          .contains(R"("otlp.link.0":"000000000000000000000000000000a1|00000000000000b2||{}|0")"));
  CHECK(tail_of(fmt::format(R"("events":[{{"timeUnixNano":"2000","name":"a"}},{{"name":"b",{}}}])",
                            attributes({{"k", "v"}})))
            .contains(R"("annotations":[{"timestamp":2,"value":"a"},)"
                      R"({"timestamp":0,"value":"b|{\"k\":\"v\"}|0"}])"));
}

TEST_CASE("spans for Zipkin can be a ListOfSpans of zipkin.proto") {
  const auto body =
      body_of(spans_json(fmt::format(
                  R"({{{},"name":"A","kind":2,"startTimeUnixNano":"5000","endTimeUnixNano":"8000",)"
                  R"("events":[{{"timeUnixNano":"6000","name":"e"}}],{}}})",
                  ids, attributes({{"k", "v"}, {"network.peer.address", "10.0.0.1"}}))),
              Format::proto);
  ProtobufReader list(body.bytes);
  REQUIRE(list.next());
  CHECK(list.field() == 1);
  CHECK(to_hex(list.bytes()) ==
        "0a10000000000000000000000000000000a1"
        "1a0800000000000000b2"
        "2002"
        "2a0141"
        "310500000000000000"
        "3803"
        "42030a0173"
        "4a0612040a000001"
        "520c090600000000000000120165"
        "5a060a016b120176");
}

TEST_CASE("otelcol.exporter.zipkin retries a server's error, and drops what is malformed") {
  TestExporter exporter(otelcol_exporter_zipkin);
  TestVendor zipkin(exporter.executor());
  exporter.start(
      fmt::format("format = \"proto\"\nclient {{ endpoint = \"{}/api/v2/spans\" }}", zipkin.url()));
  const auto count = [&](std::string_view outcome) {
    return exporter.harness().metric(fmt::format("otelcol_exporter_{}_spans_total", outcome));
  };
  const std::string spans = spans_json(fmt::format("{{{}}}", ids));
  zipkin.answer_next({.status = 500});
  REQUIRE(exporter.send(otlp::Signal::traces, spans));
  REQUIRE(exporter.wait_until([&] { return count("sent") == 1; }));
  CHECK(zipkin.count() == 2);
  CHECK(zipkin.taken().back().target == "/api/v2/spans");
  CHECK(zipkin.taken().back().headers.get("Content-Type") == "application/x-protobuf");
  zipkin.answer_next({.status = 400});
  REQUIRE(exporter.send(otlp::Signal::traces, spans));
  CHECK(exporter.wait_until([&] { return count("send_failed") == 1; }));
  CHECK_FALSE(exporter.send(otlp::Signal::logs, logs_json("{}")));
}

}  // namespace otelcol::zipkin_exporter_test
}  // namespace alloy
