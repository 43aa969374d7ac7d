#include <doctest/doctest.h>

#include "components/otelcol/receiver/jaeger/protobuf_batch.h"
#include "components/otelcol/receiver/jaeger/testing/test_payloads.h"
#include "components/otelcol/receiver/jaeger/thrift_batch.h"
#include "components/otelcol/shared/testing/test_receiver.h"
#include "text/base64.h"

namespace alloy {

extern const ComponentType otelcol_receiver_jaeger;

namespace otelcol {
namespace {

using namespace receiver_jaeger;

constexpr std::string_view post_spans = "/jaeger.api_v2.CollectorService/PostSpans";

std::string decode(std::string_view text) {
  return decode_base64(text, Base64Alphabet::standard).value();
}

std::string json_of(const Result<otlp::Part>& part) {
  REQUIRE_MESSAGE(part, part.error().message());
  CHECK(part->items == 2);
  std::string json;
  wire::append_otlp_json(otlp::Signal::traces, part->encoded, json);
  return json;
}

}  // namespace

TEST_CASE("spans of Jaeger mean the same in each encoding") {
  const std::string batch = json_of(read_thrift_batch(decode(http_body)));
  CHECK(batch == json_of(read_thrift_call(ThriftReader::Protocol::compact, decode(datagram))));
  const std::string posted = json_of(read_post_spans(decode(grpc_message)));
  for (const std::string& json : {batch, posted}) {
    CAPTURE(json);
    CHECK(json.contains(R"({"key":"service.name","value":{"stringValue":"shop"}})"));
    CHECK(json.contains(R"("traceId":"0102030405060708090a0b0c0d0e0f10")"));
    CHECK(json.contains(R"("parentSpanId":"000000000000000a")"));
    CHECK(json.contains(R"("name":"sql","kind":3)"));
    CHECK(json.contains(R"("startTimeUnixNano":"175000000000000)"));
    CHECK(json.contains(R"("status":{"message":"no rows","code":2})"));
    CHECK(json.contains(R"({"key":"http.status_code","value":{"intValue":"200"}})"));
    CHECK(!json.contains("otel.status_code"));
    CHECK(!json.contains("span.kind"));
  }
  // Only protobuf has a scope.
  CHECK(posted.contains(R"("scope":{"name":"lib","version":"1.2"})"));
}

TEST_CASE("a request of spans with nothing in them is refused") {
  // A process and a list, each of its elements only the end of a structure.
  const std::string body = std::string("\x0c\0\1\0\x0f\0\2\x0c\0\0\x03\xe8", 12) +
                           std::string(1000, '\0') + std::string(1, '\0');
  CHECK_FALSE(read_thrift_batch(body));
}

TEST_CASE("otelcol.receiver.jaeger answers over HTTP what became of the spans") {
  TestReceiver receiver(otelcol_receiver_jaeger, R"(
    protocols {
      thrift_http {
        endpoint = "ADDRESS"
      }
    }
    output {
      traces = [test]
    }
  )");
  const std::string body = decode(http_body);
  CHECK(receiver.post("/api/traces", body, "application/x-thrift").status == 202);
  CHECK(receiver.take()[0].contains(R"("name":"sql")"));
  CHECK(receiver.post("/api/traces", body, "application/json").status == 400);
  CHECK(receiver.post("/api/traces", body.substr(0, 900), "application/x-thrift").status == 400);
  CHECK(receiver.post("/other", body, "application/x-thrift").status == 404);
  receiver.consumer->refuse(Refusal{.message = "no"});
  CHECK(receiver.post("/api/traces", body, "application/x-thrift").status == 500);
  receiver.consumer->refuse(Refusal{.message = "no", .is_permanent = true});
  CHECK(receiver.post("/api/traces", body, "application/x-thrift").status == 400);
  CHECK(receiver.consumer->take().empty());
}

TEST_CASE("otelcol.receiver.jaeger takes spans by gRPC") {
  TestReceiver receiver(otelcol_receiver_jaeger, R"(
    protocols {
      grpc {
        endpoint = "ADDRESS"
      }
    }
    output {
      traces = [test]
    }
  )");
  CHECK(receiver.call(post_spans, decode(grpc_message)).status.is_ok());
  CHECK(receiver.take()[0].contains(R"("name":"sql")"));
  CHECK(receiver.call(post_spans, "\x0a\xff").status.code == net::grpc::Code::internal);
  receiver.consumer->refuse(Refusal{.code = StatusCode::resource_exhausted, .message = "full"});
  const auto refused = receiver.call(post_spans, decode(grpc_message));
  CHECK(refused.status.code == net::grpc::Code::resource_exhausted);
}

TEST_CASE("otelcol.receiver.jaeger takes datagrams, and counts those that are none of Jaeger's") {
  TestReceiver receiver(otelcol_receiver_jaeger, R"(
    protocols {
      thrift_compact {
        endpoint = "ADDRESS"
      }
    }
    output {
      traces = [test]
    }
  )");
  receiver.send(SOCK_DGRAM, "\x82\x21noise");
  receiver.send(SOCK_DGRAM, decode(datagram));
  CHECK(receiver.take()[0].contains(R"("name":"sql")"));
  CHECK(receiver.harness.metric("otelcol_receiver_jaeger_dropped_datagrams_total") == 1);
  CHECK(receiver.harness.wait_until(
      [&] { return receiver.harness.metric("otelcol_receiver_accepted_spans_total") == 2; }));
}

TEST_CASE("otelcol.receiver.jaeger wants a protocol") {
  ComponentHarness harness(otelcol_receiver_jaeger);
  const auto updated = harness.update("protocols { }\noutput { }");
  REQUIRE(!updated);
  CHECK(updated.error().message().contains("at least one protocol must be enabled"));
}

}  // namespace otelcol
}  // namespace alloy
