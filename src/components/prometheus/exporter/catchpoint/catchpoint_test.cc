#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_catchpoint;

namespace {

TEST_CASE("prometheus.exporter.catchpoint exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_catchpoint);
  CHECK(exporter.target_of(R"(port = "0")") == "integrations/catchpoint 0");
  CHECK(exporter.target_of(R"(port = "many")") ==
        "port is to be a number up to 65535, not \"many\"");
}

}  // namespace
}  // namespace alloy
