#include "base/testing/test_variable.h"
#include "components/discovery/shared/testing/fake_server.h"

namespace alloy {

extern const ComponentType discovery_consul;

namespace discovery {
namespace {

constexpr std::string_view web = R"([{"Node":{"Node":"n1","Address":"10.0.0.5"},
  "Service":{"ID":"web-1","Service":"web","Tags":["a"],"Address":"","Port":80},
  "Checks":[{"CheckID":"c","Status":"passing"},{"CheckID":"d","Status":"warning"}]}])";

bool wait_for(ComponentHarness& harness, const std::function<bool(const std::string&)>& holds) {
  return harness.wait_until([&] {
    harness.clock().advance(5s);
    return holds(targets_of(harness));
  });
}

}  // namespace

TEST_CASE("discovery.consul finds services and forgets those that are gone") {
  FakeServer server;
  server.set("/v1/agent/self", R"({"Config":{"Datacenter":"dc1"}})");
  server.set("/v1/catalog/services", R"({"web":["a"],"db":[]})", 200, {{"X-Consul-Index", "7"}});
  server.set("/v1/health/service/web", std::string(web), 200, {{"X-Consul-Index", "7"}});
  server.set("/v1/health/service/db", "[]", 200, {{"X-Consul-Index", "7"}});
  ComponentHarness harness(discovery_consul);
  REQUIRE(harness.update(
      fmt::format("server = \"{}\"\ntoken = \"t\"\nnamespace = \"ns\"", server.address())));
  harness.start();
  CHECK(wait_for(harness, [](const std::string& targets) {
    return targets.contains(R"(__address__="10.0.0.5:80")") &&
           targets.contains(R"(__meta_consul_health="warning")") &&
           targets.contains(R"(__meta_consul_dc="dc1")") &&
           targets.contains(R"(__meta_consul_tags=",a,")");
  }));
  CHECK(server.was_asked("GET /v1/catalog/services?ns=ns&stale=&wait=120000ms"));
  CHECK(server.requests("X-Consul-Token")[0] == "GET /v1/agent/self t");
  // From now on the question waits for news.
  CHECK(wait_for(harness, [&](const std::string&) {
    return server.was_asked("GET /v1/health/service/web?index=7&ns=ns&stale=&wait=120000ms");
  }));
  server.set("/v1/catalog/services", R"({"db":[]})", 200, {{"X-Consul-Index", "8"}});
  CHECK(wait_for(harness, [](const std::string& targets) { return targets.empty(); }));
}

TEST_CASE("discovery.consul finds a service whatever its name is made of") {
  FakeServer server;
  server.set("/v1/catalog/services", R"({"my web?":["a"]})", 200, {{"X-Consul-Index", "7"}});
  server.set("/v1/health/service/my web?", std::string(web), 200, {{"X-Consul-Index", "7"}});
  ComponentHarness harness(discovery_consul);
  REQUIRE(harness.update(fmt::format("server = \"{}\"\ndatacenter = \"x\"", server.address())));
  harness.start();
  CHECK(wait_for(harness, [](const std::string& targets) { return targets.contains("web-1"); }));
  // What is no list of services says nothing about them.
  server.set("/v1/catalog/services", "[]", 200, {{"X-Consul-Index", "8"}});
  const size_t asked = server.requests().size();
  CHECK(
      wait_for(harness, [&](const std::string&) { return server.requests().size() > asked + 4; }));
  CHECK(targets_of(harness).contains("web-1"));
}

TEST_CASE("discovery.consul asks again for what it couldn't read") {
  FakeServer server;
  const std::string path = "/v1/health/service/web";
  server.set("/v1/catalog/services", R"({"web":[]})", 200, {{"X-Consul-Index", "7"}});
  server.set(path, std::string(web), 200, {{"X-Consul-Index", "7"}});
  server.then(path, R"({"Node":{}})", 200, {{"X-Consul-Index", "8"}});
  server.then(path, R"([{"Node":{"Address":"10.0.0.6"},"Service":{"Port":1}}])", 200,
              {{"X-Consul-Index", "8"}});
  ComponentHarness harness(discovery_consul);
  REQUIRE(harness.update(fmt::format("server = \"{}\"\ndatacenter = \"x\"", server.address())));
  harness.start();
  CHECK(wait_for(harness, [](const std::string& targets) { return targets.contains("10.0.0.6"); }));
}

TEST_CASE("discovery.consul keeps a service that can't be asked while its arguments change") {
  FakeServer server;
  server.set("/v1/catalog/services", R"({"web":["a"],"db":[]})", 200, {{"X-Consul-Index", "7"}});
  server.set("/v1/health/service/web", std::string(web), 200, {{"X-Consul-Index", "7"}});
  server.set("/v1/health/service/db", R"([{"Node":{"Address":"10.0.0.6"},"Service":{"Port":1}}])",
             200, {{"X-Consul-Index", "7"}});
  ComponentHarness harness(discovery_consul);
  const std::string configuration =
      fmt::format("server = \"{}\"\ndatacenter = \"x\"\n", server.address());
  REQUIRE(harness.update(configuration));
  harness.start();
  REQUIRE(wait_for(harness, [](const std::string& targets) {
    return targets.contains("10.0.0.5") && targets.contains("10.0.0.6");
  }));
  server.set("/v1/health/service/db", "no leader", 500);
  REQUIRE(harness.update(configuration + "tag_separator = \";\""));
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(100ms);
    return targets_of(harness).contains(";a;");
  }));
  CHECK(targets_of(harness).contains("10.0.0.6"));
  server.set("/v1/health/service/db", "[]");
  CHECK(
      wait_for(harness, [](const std::string& targets) { return !targets.contains("10.0.0.6"); }));
}

TEST_CASE("discovery.consul takes what it is not told from the environment") {
  FakeServer server;
  server.set("/v1/catalog/services", "{}");
  const TestVariable token("CONSUL_HTTP_TOKEN", "t1");
  const TestVariable name_space("CONSUL_NAMESPACE", "ns");
  const TestVariable partition("CONSUL_PARTITION", "p");
  ComponentHarness harness(discovery_consul);
  REQUIRE(harness.update(
      fmt::format("server = \"{}\"\ndatacenter = \"x\"\npartition = \"own\"", server.address())));
  harness.start();
  CHECK(harness.wait_until([&] { return !server.requests().empty(); }));
  CHECK(server.requests("X-Consul-Token")[0] ==
        "GET /v1/catalog/services?dc=x&ns=ns&partition=own&stale=&wait=120000ms t1");
  const TestVariable file("CONSUL_HTTP_TOKEN_FILE", "/none");
  CHECK(harness.update("").error().message().starts_with("Error loading token file /none: "));
}

TEST_CASE("discovery.consul asks through a socket of the machine") {
  ComponentHarness harness(discovery_consul);
  CHECK(harness.update("server = \"unix:///run/consul.sock\""));
  CHECK_FALSE(harness.update("server = \"ftp://consul\""));
}

TEST_CASE("discovery.consul keeps targets while Consul fails, and counts") {
  FakeServer server;
  server.set("/v1/health/service/web", std::string(web), 200, {{"X-Consul-Index", "7"}});
  ComponentHarness harness(discovery_consul);
  REQUIRE(harness.update(
      fmt::format("server = \"{}\"\ndatacenter = \"x\"\nservices = [\"web\"]", server.url())));
  harness.start();
  REQUIRE(wait_for(harness, [](const std::string& targets) { return targets.contains("web-1"); }));
  server.set("/v1/health/service/web", "no leader", 500);
  CHECK(wait_for(harness, [&](const std::string&) {
    return harness.health().message.contains("Unexpected response code: 500 (no leader)");
  }));
  CHECK(targets_of(harness).contains("web-1"));
  CHECK(harness.metric("prometheus_sd_consul_rpc_failures_total") > 0);
}

}  // namespace discovery
}  // namespace alloy
