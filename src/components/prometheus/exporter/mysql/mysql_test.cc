#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_mysql;

namespace {

TEST_CASE("prometheus.exporter.mysql exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_mysql);
  CHECK(exporter.target_of(R"(data_source_name = "user:secret@(db.example.com:3306)/app")") ==
        "integrations/mysql tcp(db.example.com:3306)/app");
}

}  // namespace
}  // namespace alloy
