#include <doctest/doctest.h>

#include "components/prometheus/exporter/elasticsearch/answers.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_elasticsearch;

namespace {

TEST_CASE("prometheus.exporter.elasticsearch exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_elasticsearch);
  CHECK(exporter.target_of(R"(address = "http://user:secret@search.example.com:9200")") ==
        "integrations/elasticsearch search.example.com:9200");
  CHECK(exporter.target_of(R"(address = "")") == "empty elasticsearch_address provided");
}

TEST_CASE("prometheus.exporter.elasticsearch reads the health of a cluster") {
  const auto answer = JsonDocument::parse(
      R"({"cluster_name":"c","status":"yellow","active_shards":12,"number_of_nodes":3})");
  REQUIRE(answer);
  Metrics metrics;
  prometheus::exporter_elasticsearch::add_health(answer->root(), metrics);
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("\nelasticsearch_cluster_health_active_shards{cluster=\"c\"} 12\n"));
  CHECK(text.contains("{cluster=\"c\",color=\"yellow\"} 1\n"));
  CHECK(text.contains("{cluster=\"c\",color=\"green\"} 0\n"));
}

}  // namespace
}  // namespace alloy
