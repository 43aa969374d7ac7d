#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_postgres;

namespace {

TEST_CASE("prometheus.exporter.postgres exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_postgres);
  CHECK(exporter.target_of(
            R"(data_source_names = ["postgresql://u:secret@db.example.com:5432/app"])") ==
        "integrations/postgres postgresql://db.example.com:5432/app");
}

}  // namespace
}  // namespace alloy
