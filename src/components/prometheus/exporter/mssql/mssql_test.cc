#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_mssql;

namespace {

TEST_CASE("prometheus.exporter.mssql exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_mssql);
  CHECK(
      exporter.target_of(R"(connection_string = "sqlserver://user:secret@sql.example.com:1433")") ==
      "integrations/mssql sql.example.com:1433");
}

}  // namespace
}  // namespace alloy
