#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType database_observability_postgres;

namespace {

TEST_CASE("database_observability.postgres says what is wrong with the place of its server") {
  ExporterHarness observer(database_observability_postgres);
  CHECK(observer.update(R"(data_source_name = "postgresql://u:secret@db.example.com:5432/app"
                           forward_to = [])"));
  const auto updated = observer.update(R"(data_source_name = "secret//:"
                                          forward_to = [])");
  REQUIRE_FALSE(updated);
  CHECK_FALSE(updated.error().message().contains("secret"));
}

}  // namespace
}  // namespace alloy
