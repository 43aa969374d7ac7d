#include "components/otelcol/shared/arguments/client_arguments.h"

#include <doctest/doctest.h>

namespace alloy::otelcol {

TEST_CASE("headers of gRPC clients may be written with capitals") {
  const Identity identity{.uid = "1", .version = "v1", .user_agent = "Alloy"};
  GrpcClientSettings settings;
  settings.headers = {{"X-Scope-OrgID", "Tenant"}};
  const auto options = settings.options("localhost:4317", identity);
  REQUIRE(options);
  CHECK(options->metadata.begin()->name == "x-scope-orgid");
  CHECK(options->metadata.begin()->value == "Tenant");
}

}  // namespace alloy::otelcol
