#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/auth.h"

namespace alloy {

extern const ComponentType otelcol_auth_headers;

namespace otelcol {

TEST_CASE("otelcol.auth.headers passes on what the sender sent") {
  ComponentHarness auth(otelcol_auth_headers);
  REQUIRE(auth.update(R"(
    header {
      key          = "X-Scope-OrgID"
      from_context = "X-Tenant"
    }
    header {
      key    = "X-Old"
      action = "delete"
    }
    header {
      key    = "X-Kept"
      value  = "new"
      action = "INSERT"
    })"));
  const AuthHandlerPointer handler = auth.exports<AuthExports>()->handler;
  net::Headers headers = {{"X-Old", "1"}, {"X-Kept", "old"}};
  otlp::ClientContext client;
  client.metadata = {{"x-tenant", {"red"}}};
  auth.executor().run([](AuthHandlerPointer asked, net::Headers* into,
                         const otlp::ClientContext* sender) -> Task<> {
    CHECK(co_await asked->authorize(*into, {.client = sender}, {}));
  }(handler, &headers, &client));
  CHECK(headers.get("X-Scope-OrgID") == "red");
  CHECK_FALSE(headers.contains("X-Old"));
  CHECK(headers.get("X-Kept") == "old");
}

TEST_CASE("a header needs a name and exactly one source") {
  ComponentHarness auth(otelcol_auth_headers);
  CHECK_FALSE(auth.update("header {\n key = \"\"\n value = \"1\"\n}"));
  CHECK_FALSE(auth.update(R"(header { key = "a" })"));
  CHECK_FALSE(auth.update("header {\n key = \"a\"\n value = \"1\"\n from_context = \"b\"\n}"));
}

}  // namespace otelcol
}  // namespace alloy
