#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_windows;

namespace {

TEST_CASE("prometheus.exporter.windows exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_windows);
  CHECK(exporter.target_of(R"(enabled_collectors = ["cpu"])").starts_with("integrations/windows "));
}

}  // namespace
}  // namespace alloy
