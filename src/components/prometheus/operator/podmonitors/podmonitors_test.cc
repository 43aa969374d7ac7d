#include "components/prometheus/shared/testing/operator_fixture.h"

namespace alloy {

extern const ComponentType prometheus_operator_podmonitors;

namespace {

constexpr const char* podmonitors_path = "/apis/monitoring.coreos.com/v1/podmonitors";
constexpr const char* pods_path = "/api/v1/namespaces/d/pods";

struct Fixture : prometheus::operators::OperatorFixture {
  Fixture() : OperatorFixture(prometheus_operator_podmonitors) {}
  void reload(std::string_view arguments) {
    REQUIRE(harness.update(
        fmt::format("client {{ api_server = \"{}\" }}\n{}", server.url(), arguments)));
  }
  void add_monitor(const std::string& more) {
    server.put(podmonitors_path, "m",
               fmt::format(R"(,"spec":{{"selector":{{}},"podMetricsEndpoints":[{{"port":"web",)"
                           R"("interval":"10s"{}}}]}})",
                           more));
  }
};

}  // namespace

TEST_CASE("prometheus.operator.podmonitors scrapes the pods that a monitor selects, by its rules") {
  Fixture f;
  f.add_pod("p");
  f.add_monitor(R"(,"metricRelabelings":[{"action":"drop","sourceLabels":["__name__"],)"
                R"("regex":"bad"}],"relabelings":[{"targetLabel":"zone","replacement":"z"}])");
  f.start();
  const std::string labels = fmt::format(
      "container=\"c\", endpoint=\"web\", instance=\"127.0.0.1:{}\", job=\"d/m\", "
      "namespace=\"d\", pod=\"p\", zone=\"z\"",
      f.port());
  CHECK(f.wait([&] { return f.collector->has("{__name__=\"good\", " + labels + "} 1"); }));
  CHECK(f.wait([&] { return f.collector->has("{__name__=\"up\", " + labels + "} 1"); }));
  CHECK(f.wait([&] {
    return f.collector->has("{__name__=\"scrape_samples_post_metric_relabeling\", " + labels +
                            "} 1");
  }));
  CHECK(f.collector->count("__name__=\"bad\"") == 0);
  // A new pod is scraped, one that is gone ends with markers.
  f.add_pod("q");
  CHECK(f.wait([&] { return f.collector->count("pod=\"q\"") > 0; }));
  f.server.remove(pods_path, "p");
  CHECK(f.wait([&] { return f.collector->has("{__name__=\"good\", " + labels + "} nan"); }));
}

TEST_CASE("prometheus.operator.podmonitors reads the secrets that a monitor refers to") {
  Fixture f;
  f.server.answer_with("/api/v1/namespaces/d/secrets/s",
                       R"({"data":{"user":"dQ==","pass":"cA=="}})");
  f.add_pod("p");
  f.add_monitor(R"(,"basicAuth":{"username":{"name":"s","key":"user"},)"
                R"("password":{"name":"s","key":"pass"}})");
  f.start();
  CHECK(f.wait([&] { return f.collector->count("__name__=\"good\"") > 0; }));
  const size_t asked = f.server.count("/secrets/s");
  CHECK(asked >= 1);
  f.add_monitor(R"(,"authorization":{"credentials":{"name":"s","key":"pass"}})");
  CHECK(f.harness.wait_until([&] { return f.server.count("/secrets/s") > asked; }));
}

TEST_CASE("prometheus.operator.podmonitors keeps the secrets it knows while the server fails") {
  Fixture f;
  const std::string path = "/api/v1/namespaces/d/secrets/s";
  f.server.answer_with(path, R"({"data":{"user":"dQ==","pass":"cA=="}})");
  f.add_pod("p");
  f.add_monitor(R"(,"basicAuth":{"username":{"name":"s","key":"user"},)"
                R"("password":{"name":"s","key":"pass"}})");
  f.start();
  REQUIRE(f.wait([&] { return f.collector->count("__name__=\"good\"") > 0; }));
  f.server.refuse(503, path);
  // They are read again every five minutes, and sooner after a failure.
  for (const Duration interval : {Duration(5min), Duration(1min)}) {
    const size_t asked = f.server.count(path);
    f.harness.clock().advance(interval);
    f.server.put(podmonitors_path, "other", R"(,"spec":{"podMetricsEndpoints":[]})");
    REQUIRE(f.harness.wait_until([&] { return f.server.count(path) > asked; }));
  }
  const size_t before = f.server.count(path);
  f.reload("forward_to = [next]\ninformer_sync_timeout = \"2m\"");
  REQUIRE(f.harness.wait_until([&] { return f.server.count(path) > before; }));
  const size_t scraped = f.collector->count("__name__=\"good\"");
  CHECK(f.wait([&] { return f.collector->count("__name__=\"good\"") > scraped + 1; }));
  CHECK(f.collector->count("nan") == 0);
}

TEST_CASE("a forbidden namespace doesn't keep a monitor from its others") {
  Fixture f;
  f.add_pod("p");
  f.server.refuse(403, "/namespaces/no/");
  f.server.put(podmonitors_path, "m",
               R"(,"spec":{"selector":{},"namespaceSelector":{"matchNames":["d","no"]},)"
               R"("podMetricsEndpoints":[{"port":"web"}]})");
  f.start();
  CHECK(f.wait([&] { return f.collector->count("good") > 0; }));
}

TEST_CASE("the receivers of other namespaces get nothing of the former jobs") {
  Fixture f;
  f.add_pod("p");
  f.add_monitor("");
  f.start();
  REQUIRE(f.wait([&] { return f.collector->count("good") > 0; }));
  const auto other = std::make_shared<prometheus::operators::SampleCollector>(f.store);
  f.harness.variables().set("other", encapsulate<MetricsReceiver>(other));
  f.server.refuse(403, "/namespaces/b/");
  f.reload("forward_to = [other]\nnamespaces = [\"b\"]");
  REQUIRE(f.wait([&] { return f.server.count("/namespaces/b/") > 16; }));
  CHECK(other->count("good") == 0);
  f.reload("forward_to = [other]");
  CHECK(f.wait([&] { return other->count("good") > 0; }));
}

TEST_CASE("prometheus.operator.podmonitors stops what a monitor asked for that is gone") {
  Fixture f;
  f.add_pod("p");
  f.add_monitor("");
  f.start();
  CHECK(f.wait([&] { return f.collector->count("__name__=\"good\"") > 0; }));
  CHECK(f.harness.metric("prometheus_sd_discovered_targets") == 1);
  f.server.remove(podmonitors_path, "m");
  CHECK(f.wait([&] { return f.collector->count("nan") > 0; }));
  CHECK(f.harness.metric("prometheus_sd_discovered_targets") == 0);
  CHECK(f.harness.metric("prometheus_sd_updates_total") >= 2);
  // The pods are not watched any more: what has broken stays broken.
  f.server.disconnect();
  const size_t before = f.server.count("/pods?");
  CHECK(f.wait([&] { return f.server.count("podmonitors?") > 3; }));
  CHECK(f.server.count("/pods?") == before);
}

TEST_CASE("prometheus.operator.podmonitors becomes unhealthy when the API server does not answer") {
  Fixture f;
  f.server.refuse(403);
  f.start("informer_sync_timeout = \"3s\"");
  CHECK(f.wait([&] { return f.harness.health().state == HealthState::unhealthy; }));
  CHECK(f.wait([&] {
    return f.harness.health().message.contains("timeout exceeded while configuring informers");
  }));
  CHECK(f.harness.health().message.contains("RBAC permissions for podmonitors"));
  f.server.refuse(0);
  CHECK(f.wait([&] { return f.harness.health().state == HealthState::healthy; }));
}

}  // namespace alloy
