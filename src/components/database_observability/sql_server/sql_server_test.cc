#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType database_observability_sql_server;

namespace {

TEST_CASE("database_observability.sql_server says what is wrong with the place of its server") {
  ExporterHarness observer(database_observability_sql_server);
  CHECK(observer.update(R"(data_source_name = "sqlserver://u:secret@db.example.com:1433"
                           forward_to = [])"));
  const auto updated = observer.update(R"(data_source_name = "secret//:"
                                          forward_to = [])");
  REQUIRE_FALSE(updated);
  CHECK_FALSE(updated.error().message().contains("secret"));
}

}  // namespace
}  // namespace alloy
