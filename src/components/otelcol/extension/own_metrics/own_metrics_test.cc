#include "components/otelcol/shared/testing/test_receiver.h"
#include "services/self_metrics.h"

namespace alloy {

extern const ComponentType otelcol_extension_own_metrics;

namespace otelcol {

TEST_CASE("otelcol.extension.own_metrics serves the program's metrics to those who only ask") {
  struct OneMetric final : SelfMetrics {
    MetricFamilies collect() const override {
      return {{"one", {.name = "one", .help = "One.", .samples = {{.name = "one", .value = 1}}}}};
    }
  } metrics;
  TestReceiver server(otelcol_extension_own_metrics, R"(endpoint = "ADDRESS")");
  server.harness.services().add<SelfMetrics>(metrics);
  CHECK(server.fetch("GET", "/metrics", "").body.ends_with("\none 1\n"));
  CHECK(server.fetch("GET", "/", "").status == 404);
  CHECK(server.post("/metrics", "", "text/plain").status == 405);
}

}  // namespace otelcol
}  // namespace alloy
