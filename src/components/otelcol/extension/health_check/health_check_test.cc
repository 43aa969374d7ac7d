#include "base/time/time_text.h"
#include "components/otelcol/shared/auth.h"
#include "components/otelcol/shared/testing/test_page.h"

namespace alloy {

extern const ComponentType otelcol_extension_health_check;

namespace otelcol {

TEST_CASE("otelcol.extension.health_check fails before the load and for exited components only") {
  const auto status = [](const std::string& state) {
    return ask_page(otelcol_extension_health_check, "/",
                    {{"/-/ready", ""},
                     {"/api/v0/web/components", R"([{"health":{"state":")" + state + "\"}}]"}})
        .status;
  };
  CHECK(status("healthy") == 200);
  CHECK(status("unhealthy") == 200);
  CHECK(status("exited") == 503);
  CHECK(ask_page(otelcol_extension_health_check, "/", {}).status == 503);
}

TEST_CASE("otelcol.extension.health_check tells for how long it has been up") {
  TestProgramServer program({{"/-/ready", ""}, {"/api/v0/web/components", "[]"}});
  TestReceiver check(otelcol_extension_health_check, R"(endpoint = "ADDRESS")");
  check.harness.services().add<ComponentHttp>(program);
  const std::string since = format_rfc3339(check.harness.clock().wall());
  check.harness.clock().advance(90s);
  const net::Response response = check.fetch("GET", "/", "");
  CHECK(response.body ==
        R"({"status":"Server available","upSince":")" + since + R"(","uptime":"1m30s"})");
  CHECK(response.headers.get("Content-Type") == "application/json");
  CHECK(check.fetch("HEAD", "/", "").status == 200);
  CHECK(check.fetch("POST", "/", "").status == 405);
}

TEST_CASE("otelcol.extension.health_check answers at its path, with the bodies that it is given") {
  const auto ask = [](std::string_view arguments, std::string_view path) {
    return ask_page(otelcol_extension_health_check, path, {{"/-/ready", ""}}, arguments);
  };
  CHECK(ask("", "/any/path").status == 200);
  CHECK(ask(R"(path = "/a")", "/a").status == 200);
  CHECK(ask(R"(path = "/a")", "/a/b").status == 404);
  CHECK(ask(R"(path = "/a/")", "/a/b").status == 200);
  constexpr std::string_view bodies = "response_body {\nhealthy = \"yes\"\nunhealthy = \"no\"\n}";
  CHECK(ask(bodies, "/").body == "yes");
  CHECK(ask_page(otelcol_extension_health_check, "/", {}, bodies).body == "no");
  CHECK_FALSE(ComponentHarness(otelcol_extension_health_check).update(R"(path = "a")"));
}

TEST_CASE("a page with `auth` only answers known clients, and nobody if its handler is missing") {
  struct Door final : AuthHandler {
    void identify(outgoing::DestinationIdentity&) const override {}
    Result<Attributes> authenticate(const net::Headers& headers) const override {
      if (headers.get("Authorization") == "friend") return Attributes();
      return fail("a stranger");
    }
  };
  TestReceiver check(otelcol_extension_health_check, R"(endpoint = "ADDRESS")");
  check.harness.variables().set("door", encapsulate<AuthHandler>(std::make_shared<Door>()));
  const auto status = [&](const std::string& auth, const char* client) {
    REQUIRE(check.harness.update("endpoint = \"" + check.address + "\"\nauth = " + auth));
    return check.fetch("GET", "/", "", {{"Authorization", client}}).status;
  };
  CHECK(status("door", "stranger") == 401);
  CHECK(status("door", "friend") == 503);  // The test has no program that could be ready.
  check.harness.variables().set("missing", Value());
  CHECK(status("missing", "friend") == 401);
  CHECK(status("null", "stranger") == 503);  // A literal is a choice, as in earlier releases.
}

}  // namespace otelcol
}  // namespace alloy
