#include <doctest/doctest.h>

#include "component/testing/component_harness.h"

namespace alloy {

extern const ComponentType otelcol_storage_file;

TEST_CASE("otelcol.storage.file wants a folder that is there, or makes it") {
  ComponentHarness storage(otelcol_storage_file);
  const auto refused = storage.update("directory = \"/nowhere/x\"\ncreate_directory = false");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message().contains("directory must exist"));
  CHECK_FALSE(storage.update("directory = \"/dev/null\""));
  CHECK_FALSE(storage.update("directory_permissions = \"9\""));
  CHECK(storage.update(""));
  CHECK(storage.exports_count() == 1);
}

}  // namespace alloy
