#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/auth/basic/password_file.h"
#include "components/otelcol/shared/auth.h"

namespace alloy {

extern const ComponentType otelcol_auth_basic;

namespace otelcol::auth_basic {

TEST_CASE("a list of users must not be empty") {
  ComponentHarness auth(otelcol_auth_basic);
  CHECK_FALSE(auth.update("htpasswd { }"));
}

TEST_CASE("passwords fit hashes of every kind that htpasswd writes") {
  CHECK(fits_hash("secret", "secret"));
  CHECK(fits_hash("password", "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="));
  CHECK(fits_hash("myPassword", "$apr1$r31.....$HqJZimcKQFAMYayBlzkrA/"));
  CHECK_FALSE(fits_hash("wrong", "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="));
  CHECK_FALSE(fits_hash("wrong", "$apr1$r31.....$HqJZimcKQFAMYayBlzkrA/"));
  CHECK_FALSE(fits_hash("", "$6$"));
  CHECK(fits_hash("password", "{SSHA}yI6cZwQadOA1e+/f+T+H3eCQQhRzYWx0"));
  CHECK_FALSE(fits_hash("wrong", "{SSHA}yI6cZwQadOA1e+/f+T+H3eCQQhRzYWx0"));
  CHECK(fits_hash("$ecret", "$ecret"));
}

TEST_CASE("otelcol.auth.basic lets in whom it knows") {
  ComponentHarness auth(otelcol_auth_basic);
  REQUIRE(auth.update(R"(htpasswd { inline = "bob:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=" })"));
  const AuthHandlerPointer handler = auth.exports<AuthExports>()->handler;
  CHECK(handler->authenticate({{"Authorization", "Basic Ym9iOnBhc3N3b3Jk"}}));
  CHECK_FALSE(handler->authenticate({{"Authorization", "Basic Ym9iOndyb25n"}}));
  CHECK_FALSE(handler->authenticate({}));
}

}  // namespace otelcol::auth_basic
}  // namespace alloy
