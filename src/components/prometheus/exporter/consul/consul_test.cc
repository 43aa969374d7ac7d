#include <doctest/doctest.h>

#include "components/prometheus/exporter/consul/answers.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_consul;

namespace {

TEST_CASE("prometheus.exporter.consul exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_consul);
  CHECK(exporter.target_of(R"(server = "http://consul.example.com:8500")") ==
        "integrations/consul consul.example.com:8500");
  CHECK(exporter.target_of(R"(server = "ftp://x")") == "invalid consul URL: ftp://x");
}

TEST_CASE("prometheus.exporter.consul reads the checks and values of a catalog") {
  using namespace prometheus::exporter_consul;
  const auto checks = JsonDocument::parse(
      R"([{"Node":"n","CheckID":"c","Status":"warning","ServiceID":"s","ServiceName":"web"}])");
  const auto values =
      JsonDocument::parse(R"([{"Key":"a/x","Value":"MS41"},{"Key":"a/y","Value":"eA=="}])");
  REQUIRE(checks);
  REQUIRE(values);
  Metrics metrics;
  add_checks(checks->root(), metrics);
  add_values(values->root(), SearchExpression::create("^a/").value(), metrics);
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("service_id=\"s\",service_name=\"web\",status=\"warning\"} 1\n"));
  CHECK(text.contains("service_id=\"s\",service_name=\"web\",status=\"passing\"} 0\n"));
  CHECK(text.contains("\nconsul_catalog_kv{key=\"a/x\"} 1.5\n"));
  CHECK_FALSE(text.contains("a/y"));
}

}  // namespace
}  // namespace alloy
