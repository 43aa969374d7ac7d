#include <doctest/doctest.h>

#include "components/prometheus/exporter/azure/answers.h"
#include "components/prometheus/exporter/azure/instance.h"
#include "components/prometheus/exporter/azure/queries.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_azure;

namespace {

TEST_CASE("prometheus.exporter.azure exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_azure);
  CHECK(exporter
            .target_of(R"(subscriptions = ["s"]
resource_type = "Microsoft.Storage/storageAccounts"
metrics = ["Availability"])")
            .starts_with("integrations/azure cf81075b52ff5ae8b0d74fa01dedb16c"));
}

TEST_CASE("prometheus.exporter.azure writes a filter of several lines as Go does, for its hash") {
  using namespace prometheus::exporter_azure;
  CHECK(settings_as_yaml({.subscriptions = {"1"}, .resource_graph_query_filter = "where a\n| b"})
            .starts_with("subscriptions:\n    - \"1\"\n"
                         "resource_graph_query_filter: |-\n    where a\n    | b\nregions: []\n"));
}

TEST_CASE("prometheus.exporter.azure asks for all series and for what a metric has") {
  using namespace prometheus::exporter_azure;
  Arguments arguments{.subscriptions = {"s"},
                      .resource_type = "Microsoft.Storage/storageAccounts",
                      .metrics = {"Availability"}};
  std::string path = metrics_path(arguments, "/a", arguments.metrics, "");
  CHECK(path.starts_with("/a/providers/Microsoft.Insights/metrics?"));
  CHECK(path.contains("AutoAdjustTimegrain=true"));
  // Azure's default would refuse metrics without a dimension.
  CHECK(path.contains("ValidateDimensions=false"));
  CHECK_FALSE(path.contains("top="));

  // Its default for these is ten series.
  arguments.included_dimensions = {"ApiName"};
  CHECK(metrics_path(arguments, "/a", arguments.metrics, "").contains("top=100000000"));
  CHECK(metrics_path(arguments, "/s", arguments.metrics, "westeurope").contains("top=100000000"));

  arguments.metric_namespace = "Microsoft.Storage/storageAccounts/blobServices";
  path = metrics_path(arguments, "/a", arguments.metrics, "");
  CHECK(path.starts_with("/a/blobServices/default/providers/"));
}

TEST_CASE("prometheus.exporter.azure turns names of metrics, tags and dimensions into valid ones") {
  using namespace prometheus::exporter_azure;
  const auto answer =
      JsonDocument::parse(R"({"value":[{"name":{"value":"Rate In/Out %"},"unit":"Count",
      "timeseries":[{"metadatavalues":[{"name":{"value":"request/result_code"},"value":"1"},
                                       {"name":{"value":"c"},"value":"2"}],
                     "data":[{"total":3}]}]}]})");
  REQUIRE(answer);
  Metrics metrics;
  Output output{metrics};
  const std::string id = "/subscriptions/s/resourcegroups/g/providers/p/t/n";
  add_metrics(answer->root(), {.type = "t", .tags = {"Cost-Center"}}, id,
              {{id, {{"Cost-Center", "7"}}}}, {.name = "azure_{metric}", .help = "h"}, output);
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("\nazure_rate_in_out_{"));
  CHECK(text.contains("dimensionC=\"2\",dimensionRequestresult_code=\"1\""));
  CHECK(text.contains("tag_cost_center=\"7\""));
}

}  // namespace
}  // namespace alloy
