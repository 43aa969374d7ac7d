#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/testing/test_variable.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "components/otelcol/shared/testing/test_grpc_service.h"
#include "components/otelcol/shared/testing/test_vendor.h"

namespace alloy {

extern const ComponentType otelcol_exporter_loadbalancing;

namespace otelcol {
namespace {

std::string balanced_over(const std::vector<std::string>& backends, std::string_view more = "") {
  std::string names;
  for (const std::string& backend : backends) names += fmt::format("\"{}\",", backend);
  return fmt::format(
      "resolver {{\n static {{\n hostnames = [{}]\n }}\n }}\n"
      "protocol {{\n otlp {{\n client {{\n tls {{\n insecure = true\n }}\n }}\n }}\n }}\n{}",
      names, more);
}

// A span of each of the first traces.
std::string spans_of_traces(int count) {
  std::string spans;
  for (int i = 1; i <= count; ++i) {
    spans += fmt::format(R"({}{{"traceId":"0000000000000000000000000000{:04x}",)"
                         R"("spanId":"0000000000000001","name":"span-{}."}})",
                         i == 1 ? "" : ",", i, i);
  }
  return spans_json(spans);
}

// Returns how many of these spans have arrived exactly once.
int spans_in(const std::vector<const TestGrpcService*>& services, int count) {
  int found = 0;
  for (int i = 1; i <= count; ++i) {
    for (const TestGrpcService* service : services) {
      found += service->has(fmt::format("span-{}.", i)) ? 1 : 0;
    }
  }
  return found;
}

}  // namespace

TEST_CASE("otelcol.exporter.loadbalancing spreads traces over all backends") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestGrpcService first(exporter.executor(), otlp_methods);
  TestGrpcService second(exporter.executor(), otlp_methods);
  exporter.start(balanced_over({first.address(), second.address()}));
  REQUIRE(exporter.send(otlp::Signal::traces, spans_of_traces(40)));
  REQUIRE(exporter.wait_until([&] { return spans_in({&first, &second}, 40) == 40; }));
  CHECK(first.calls() > 0);
  CHECK(second.calls() > 0);
  CHECK(exporter.harness().metric("otelcol_loadbalancer_num_backends") == 2);
}

TEST_CASE("the former backends get nothing of a tenant whose own backends aren't found yet") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestGrpcService former(exporter.executor(), otlp_methods);
  exporter.start(balanced_over({former.address()}));
  REQUIRE(exporter.send(otlp::Signal::traces, spans_of_traces(1)));
  REQUIRE(exporter.wait_until([&] { return former.calls() == 1; }));
  // The system refuses this name without asking a server.
  REQUIRE(exporter.harness().update(R"(
      resolver {
        dns { hostname = "no..name" }
      }
      protocol {
        otlp {
          client { headers = {"X-Scope-OrgID" = "next"} }
        }
      })"));
  CHECK(exporter.harness().metric("otelcol_loadbalancer_num_backends") == 0);
}

TEST_CASE("what a backend that leaves has not taken goes to the others") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestGrpcService stays(exporter.executor(), otlp_methods);
  TestGrpcService leaves(exporter.executor(), otlp_methods);
  leaves.answer({.code = net::grpc::Code::unavailable, .message = "down"});
  exporter.start(balanced_over({stays.address(), leaves.address()}));
  REQUIRE(exporter.send(otlp::Signal::traces, spans_of_traces(40)));
  REQUIRE(exporter.wait_until([&] { return stays.calls() > 0 && leaves.calls() > 0; }));
  CHECK(spans_in({&stays}, 40) < 40);
  REQUIRE(exporter.harness().update(balanced_over({stays.address()})));
  CHECK(exporter.wait_until([&] { return spans_in({&stays}, 40) == 40; }));
  // Each span is in the flow counters once, although some have waited for two backends.
  const ComponentHarness& harness = exporter.harness();
  CHECK(
      exporter.wait_until([&] { return harness.metric("alloy_balancer_sent_spans_total") == 40; }));
  CHECK(harness.metric("alloy_exporter_accepted_spans_total") == 40);
}

TEST_CASE("a backend whose queue is full doesn't make others get their parts twice") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestGrpcService works(exporter.executor(), otlp_methods);
  TestGrpcService fails(exporter.executor(), otlp_methods);
  fails.answer({.code = net::grpc::Code::unavailable, .message = "down"});
  const auto with_small_queues = [](const std::vector<std::string>& backends) {
    std::string text = balanced_over(backends);
    return text.insert(text.find("client {"), "timeout = \"1000h\"\n queue { queue_size = 1 }\n");
  };
  exporter.start(with_small_queues({works.address(), fails.address()}));
  const std::string encoded =
      wire::otlp_from_json(otlp::Signal::traces, spans_of_traces(40)).value();
  const auto is_refused = [&] {
    std::atomic<int> outcome = 0;
    REQUIRE(exporter.send_encoded(otlp::Signal::traces, encoded,
                                  Delivery::create([&](Delivery::Outcome settled) {
                                    outcome = settled == Delivery::Outcome::failed ? 1 : 2;
                                  })));
    REQUIRE(exporter.wait_until([&] { return outcome != 0; }));
    return outcome == 1;
  };
  CHECK_FALSE(is_refused());  // It is in the queues.
  // The next one has no room, and comes again and again.
  REQUIRE(exporter.wait_until([&] {
    CHECK(is_refused());
    return works.calls() >= 2;
  }));
  for (int i = 0; i < 4; ++i) CHECK(is_refused());
  CHECK(works.calls() == 2);
  // Once the other backend has left, each of the two requests has brought each span once.
  REQUIRE(exporter.harness().update(with_small_queues({works.address()})));
  bool is_taken = false;
  REQUIRE(exporter.wait_until([&] { return is_taken = is_taken || !is_refused(); }));
  REQUIRE(exporter.wait_until([&] { return works.calls() >= 4; }));
  size_t spans = 0;
  for (const auto& [method, message] : works.taken())
    spans += otlp::count_items(otlp::Signal::traces, message);
  CHECK(spans == 80);
}

TEST_CASE("a large request enters a small queue whole, and arrives in pieces") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestGrpcService backend(exporter.executor(), otlp_methods);
  std::string text = balanced_over({backend.address()});
  exporter.start(text.insert(text.find("client {"), "queue { queue_size = 1 }\n"));
  std::string spans = spans_of_traces(1000);
  for (size_t at = 0; (at = spans.find("span-", at)) != std::string::npos; at += 10'001)
    spans.insert(at, 10'000, 'x');
  REQUIRE(exporter.send(otlp::Signal::traces, spans));
  const auto arrived = [&] {
    size_t count = 0;
    for (const auto& [method, message] : backend.taken())
      count += otlp::count_items(otlp::Signal::traces, message);
    return count;
  };
  REQUIRE(exporter.wait_until([&] { return arrived() == 1000; }));
  CHECK(backend.taken().size() >= 3);
}

TEST_CASE("backends stay when AWS Cloud Map has no time to tell them") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestVendor aws(exporter.executor());
  const TestVariable url("AWS_ENDPOINT_URL", aws.url());
  const TestVariable region("AWS_REGION", "eu-west-1");
  const TestVariable access_key("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE");
  const TestVariable secret_key("AWS_SECRET_ACCESS_KEY", "secret");
  aws.answer_next({.status = 200,
                   .body = R"({"Instances":[{"Attributes":{"AWS_INSTANCE_IPV4":"127.0.0.1",)"
                           R"("AWS_INSTANCE_PORT":"4317"}}]})"});
  for (int i = 0; i < 100; ++i) {
    aws.answer_next({.status = 400, .body = R"({"__type":"RequestLimitExceeded"})"});
  }
  exporter.start(
      "resolver {\n aws_cloud_map {\n namespace = \"n\"\n service_name = \"s\"\n }\n }\n"
      "protocol {\n otlp {\n client {\n tls {\n insecure = true\n }\n }\n }\n }\n");
  const auto value_of = [&](std::string_view name) { return exporter.harness().metric(name); };
  REQUIRE(exporter.wait_until([&] { return value_of("otelcol_loadbalancer_num_backends") == 1; }));
  // It has given up once, and asks again.
  REQUIRE(exporter.wait_until([&] { return aws.count() > 5; }));
  CHECK(value_of("otelcol_loadbalancer_num_backends") == 1);
}

TEST_CASE("a load balancer needs exactly one resolver that says something") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  const auto refusal = [&](const std::string& arguments) {
    const auto updated = exporter.harness().update(arguments);
    return updated ? std::string() : updated.error().message();
  };
  CHECK(refusal(balanced_over({})).contains("no endpoints specified for the static resolver"));
  CHECK(refusal(balanced_over({"a"}, "routing_key = \"colour\"")).contains("invalid routing key"));
}

TEST_CASE("signals that the routing key is not for are refused") {
  TestExporter exporter(otelcol_exporter_loadbalancing);
  TestGrpcService backend(exporter.executor(), otlp_methods);
  exporter.start(balanced_over({backend.address()}));
  CHECK_FALSE(
      exporter.send(otlp::Signal::metrics,
                    metrics_json(R"({"name":"m","gauge":{"dataPoints":[{"asInt":"1"}]}})")));
}

}  // namespace otelcol
}  // namespace alloy
