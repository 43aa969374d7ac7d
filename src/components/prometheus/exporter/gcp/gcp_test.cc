#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_gcp;

namespace {

TEST_CASE("prometheus.exporter.gcp exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_gcp);
  CHECK(exporter
            .target_of(R"(project_ids = ["p"]
metrics_prefixes = ["pubsub.googleapis.com"])")
            .starts_with("integrations/gcp "));
}

}  // namespace
}  // namespace alloy
