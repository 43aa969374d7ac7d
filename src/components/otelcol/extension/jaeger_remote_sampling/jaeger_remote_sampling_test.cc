#include <fmt/format.h>

#include "components/otelcol/extension/jaeger_remote_sampling/strategies.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_extension_jaeger_remote_sampling;

namespace {

// The example of Jaeger's documentation.
constexpr std::string_view strategies_document = R"({
  "service_strategies": [
    {"service": "foo", "type": "probabilistic", "param": 0.8,
     "operation_strategies": [{"operation": "op1", "type": "probabilistic", "param": 0.2}]},
    {"service": "bar", "type": "ratelimiting", "param": 5}],
  "default_strategy": {"type": "probabilistic", "param": 0.5}})";

}  // namespace

TEST_CASE("otelcol.extension.jaeger_remote_sampling answers by service, over HTTP") {
  otelcol::TestReceiver server(otelcol_extension_jaeger_remote_sampling,
                               fmt::format(R"(
      http {{ endpoint = "ADDRESS" }}
      source {{ content = `{}` }})",
                                           strategies_document));
  const auto ask = [&](std::string_view path) { return server.fetch("GET", path, ""); };
  CHECK(ask("/sampling").status == 400);
  const std::string foo = ask("/sampling?service=foo").body;
  CHECK_MESSAGE(foo.contains("0.8"), foo);
  CHECK_MESSAGE(foo.contains("op1"), foo);
  CHECK(ask("/sampling?service=bar").body.contains("\"maxTracesPerSecond\":5"));
  CHECK(ask("/sampling?service=anybody").body.contains("0.5"));
}

TEST_CASE("an extension whose port was taken listens once it runs again") {
  ComponentHarness harness(otelcol_extension_jaeger_remote_sampling);
  auto other = net::HttpServer::create(harness.executor().any(), {}, {});
  REQUIRE(other);
  const std::string address = (*other)->address();
  REQUIRE(harness.update(
      fmt::format("http {{\n endpoint = \"{}\"\n }}\nsource {{\n content = `{}`\n }}", address,
                  strategies_document)));
  harness.start();  // It says that it can't listen, and ends.
  harness.stop();
  other->reset();
  harness.start();
  const auto client = net::HttpClient::create(harness.executor().any(), {});
  REQUIRE(client);
  const auto ask = [](net::HttpClient* client, std::string url, int* status) -> Task<> {
    const auto response = co_await client->fetch({.url = std::move(url), .timeout = 5s}, {});
    *status = response ? response->status : 0;
  };
  CHECK(harness.wait_until([&] {
    int status = 0;
    harness.executor().run(
        ask(client->get(), "http://" + address + "/sampling?service=x", &status));
    return status == 200;
  }));
}

TEST_CASE("sampling strategies survive protobuf, and damaged ones are refused") {
  using otelcol::extension_jaeger_remote_sampling::Strategies;
  using otelcol::extension_jaeger_remote_sampling::Strategy;
  const auto strategies = Strategies::parse(strategies_document);
  REQUIRE(strategies);
  for (const char* service : {"foo", "bar", "anybody"}) {
    const Strategy& strategy = strategies->find(service);
    const auto again = Strategy::from_protobuf(strategy.to_protobuf());
    REQUIRE(again);
    CHECK(again->to_json() == strategy.to_json());
  }
  CHECK_FALSE(Strategies::parse("{"));
  // Other types than the two become the usual probability, and are told of.
  const auto magic = Strategies::parse(
      R"({"default_strategy": {"type": "magic", "param": 1, "operation_strategies": [
          {"operation": "o", "type": "ratelimiting", "param": 1}]}})");
  REQUIRE(magic);
  CHECK(magic->find("x").to_json() ==
        R"({"probabilisticSampling":{"samplingRate":0.001},)"
        R"("operationSampling":{"defaultSamplingProbability":0.001}})");
  CHECK(magic->problems().size() == 2);
  CHECK_FALSE(Strategy::from_protobuf("\x12\x7f"));
}

}  // namespace alloy
