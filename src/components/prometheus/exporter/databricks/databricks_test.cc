#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_databricks;

namespace {

TEST_CASE("prometheus.exporter.databricks exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_databricks);
  CHECK(exporter.target_of(R"(server_hostname = "dbc.example.com"
warehouse_http_path = "/sql/1"
client_id = "i"
client_secret = "s")") == "integrations/databricks dbc.example.com");
}

}  // namespace
}  // namespace alloy
