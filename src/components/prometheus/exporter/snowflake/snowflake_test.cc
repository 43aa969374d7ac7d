#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_snowflake;

namespace {

TEST_CASE("prometheus.exporter.snowflake exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_snowflake);
  CHECK(exporter.target_of(R"(account_name = "acc"
username = "u"
password = "p"
warehouse = "w")") == "integrations/snowflake acc");
}

}  // namespace
}  // namespace alloy
