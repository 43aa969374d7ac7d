#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_oracledb;

namespace {

TEST_CASE("prometheus.exporter.oracledb exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_oracledb);
  CHECK(exporter.target_of(
            R"(connection_string = "oracle://user:secret@db.example.com:1521/orcl")") ==
        "integrations/oracledb db.example.com:1521");
}

}  // namespace
}  // namespace alloy
