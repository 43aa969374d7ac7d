#include <doctest/doctest.h>

#include "components/otelcol/shared/receiving/http_gate.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_otlp;

namespace otelcol {
namespace {

constexpr std::string_view log_json =
    R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"hello"}}]}]}]})";

constexpr std::string_view configuration = R"(
  http {
    endpoint = "ADDRESS"
  }
  output {
    logs = [test]
  }
)";

// Status 0: nobody listens.
Task<> post_log(net::HttpClient* client, std::string address, int* status) {
  net::Request request{
      .method = "POST", .url = "http://" + address + "/v1/logs", .body = log_json, .timeout = 5s};
  request.headers.add("Content-Type", "application/json");
  const auto response = co_await client->fetch(std::move(request), {});
  *status = response ? response->status : 0;
}

}  // namespace

TEST_CASE("otelcol.receiver.otlp takes JSON and protobuf, and answers in kind") {
  TestReceiver receiver(otelcol_receiver_otlp, configuration);
  const auto json = receiver.post("/v1/logs", log_json, "application/json");
  CHECK(json.status == 200);
  CHECK(json.body == R"({"partialSuccess":{}})");
  const auto protobuf =
      receiver.post("/v1/logs", encode_log("hello"), "application/x-protobuf; charset=utf-8");
  CHECK(protobuf.status == 200);
  const auto taken = receiver.consumer->take();
  REQUIRE(taken.size() == 2);
  CHECK(taken[0] == taken[1]);
  CHECK(taken[0].contains(R"("stringValue":"hello")"));
}

TEST_CASE("otelcol.receiver.otlp says what the next component said") {
  TestReceiver receiver(otelcol_receiver_otlp, configuration);
  receiver.consumer->refuse(Refusal{.code = StatusCode::resource_exhausted,
                                    .message = "slow down",
                                    .retry_after = 3s,
                                    .is_permanent = false});
  const auto refused = receiver.post("/v1/logs", log_json, "application/json");
  CHECK(refused.status == 429);
  CHECK(refused.headers.get("Retry-After") == "3");
  CHECK(refused.body == R"({"code":8,"message":"slow down"})");
  // The status alone tells a client whether to try again.
  const auto status = [&](StatusCode code, bool is_permanent) {
    receiver.consumer->refuse(Refusal{.code = code, .message = "no", .is_permanent = is_permanent});
    return receiver.post("/v1/logs", log_json, "application/json").status;
  };
  CHECK(status(StatusCode::aborted, false) == 503);
  CHECK(status(StatusCode::resource_exhausted, true) == 429);
  receiver.consumer->refuse(Refusal{.code = StatusCode::resource_exhausted,
                                    .message = "grpc: received message larger than max (5 vs. 4)",
                                    .is_permanent = true});
  CHECK(receiver.post("/v1/logs", log_json, "application/json").status == 400);
}

TEST_CASE("an OTLP endpoint with a final slash works") {
  TestReceiver receiver(otelcol_receiver_otlp, configuration);
  CHECK(receiver.post("//v1/logs", log_json, "application/json").status == 200);
  CHECK(receiver.consumer->items() == 1);
}

TEST_CASE("a null handler, or one that only serves clients, refuses every OTLP request") {
  AuthHandlerPointer handler;
  SUBCASE("null") {}
  struct ForClients final : AuthHandler {
    void identify(outgoing::DestinationIdentity&) const override {}
  };
  SUBCASE("for clients") { handler = std::make_shared<ForClients>(); }
  ComponentHarness harness(otelcol_receiver_otlp);
  if (handler) {
    use_as_output(harness.variables(), std::make_shared<TestConsumer>());
    harness.variables().set("handler", encapsulate<AuthHandler>(handler));
    const auto with = [](std::string auth) {
      return "grpc {\nendpoint = \"127.0.0.1:0\"\n" + auth + "\n}\noutput { logs = [test] }";
    };
    REQUIRE(harness.update(with("auth = handler")));
    CHECK(harness.health().message.contains("only serves clients"));
    REQUIRE(harness.update(with("")));
    CHECK(harness.health().state == HealthState::healthy);
  }
  const auto known = authenticate_quickly(handler, {});
  REQUIRE(known);
  CHECK_FALSE(*known);
}

TEST_CASE("bytes that are no UTF-8 are replaced in texts, but not in ids") {
  const auto span_with = [](const std::string& letter) {
    const std::string span = R"({"spanId":"ffffffffffffffff","name":"caf)" + letter +
                             R"(","attributes":[{"key":"k","value":{"stringValue":"longer caf)" +
                             letter + R"("}}]})";
    return wire::otlp_from_json(otlp::Signal::traces,
                                R"({"resourceSpans":[{"scopeSpans":[{"spans":[)" + span + "]}]}]}")
        .value();
  };
  CHECK_FALSE(otlp::repair_texts(otlp::Signal::traces, span_with("\xc3\xa9")));
  std::string latin = span_with("~");
  std::ranges::replace(latin, '~', '\xe9');
  CHECK(otlp::check_and_repair(otlp::Signal::traces, latin) == 1);
  CHECK(latin == span_with("\xef\xbf\xbd"));
}

TEST_CASE("what is no telemetry is refused, and the receiver goes on") {
  TestReceiver receiver(otelcol_receiver_otlp, configuration);
  CHECK(receiver.post("/v1/logs", "{", "application/json").status == 400);
  CHECK(receiver.post("/v1/logs", "\x0a\xff", "application/x-protobuf").status == 400);
  CHECK(receiver.post("/v1/logs", log_json, "text/plain").status == 415);
  CHECK(receiver.post("/v1/traces", "{}", "application/json").status == 404);
  CHECK(receiver.post("/v1/logs", log_json, "application/json").status == 200);
}

TEST_CASE("a reload with a certificate that is missing leaves the receiver as it was") {
  TestReceiver receiver(otelcol_receiver_otlp, configuration);
  CHECK_FALSE(
      receiver.harness.update("http {\n endpoint = \"" + receiver.address +
                              "\"\n tls {\n cert_file = \"/no/cert\"\n "
                              "key_file = \"/no/key\"\n }\n }\noutput {\n logs = [test]\n }"));
  CHECK(receiver.post("/v1/logs", log_json, "application/json").status == 200);
}

TEST_CASE("a receiver whose port was taken listens once it runs again") {
  ComponentHarness harness(otelcol_receiver_otlp);
  const auto consumer = std::make_shared<TestConsumer>();
  use_as_output(harness.variables(), consumer);
  auto other = net::HttpServer::create(harness.executor().any(), {}, {});
  REQUIRE(other);
  const std::string address = (*other)->address();
  REQUIRE(
      harness.update("http {\n endpoint = \"" + address + "\"\n }\noutput {\n logs = [test]\n }"));
  harness.start();  // It says that it can't listen, and ends.
  harness.stop();
  other->reset();
  harness.start();
  const auto client = net::HttpClient::create(harness.executor().any(), {});
  REQUIRE(client);
  CHECK(harness.wait_until([&] {
    int status = 0;
    harness.executor().run(post_log(client->get(), address, &status));
    return status == 200;
  }));
}

}  // namespace otelcol
}  // namespace alloy
