#include <crypt.h>
#include <fstream>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/auth/basic/password_file.h"
#include "components/otelcol/shared/auth.h"
#include "components/shared/testing/test_cloud_context.h"
#include "text/base64.h"

namespace alloy {

extern const ComponentType otelcol_auth_basic;

namespace otelcol::auth_basic {

TEST_CASE("a list of users must not be empty") {
  ComponentHarness auth(otelcol_auth_basic);
  CHECK_FALSE(auth.update("htpasswd { }"));
}

TEST_CASE("a handler only sends for the user that its file named at first") {
  ComponentHarness auth(otelcol_auth_basic);
  const std::string folder = auth.make_options().data_path;
  std::filesystem::create_directories(folder);
  const auto sends = [&](const AuthHandlerPointer& handler) {
    net::Headers headers;
    return clouds::run_on(auth.executor(), handler->authorize(headers, {}, {})).has_value();
  };
  std::ofstream(folder + "/user") << "alice\n";
  REQUIRE(auth.update("client_auth { username_file = \"" + folder + "/user\" }"));
  auth.start();
  const AuthHandlerPointer first = auth.exports<AuthExports>()->handler;
  CHECK(sends(first));
  std::ofstream(folder + "/user") << "bob\n";
  CHECK_FALSE(sends(first));
  REQUIRE(auth.wait_until([&] { return auth.exports<AuthExports>()->handler != first; }));
  outgoing::DestinationIdentity named;
  first->identify(named);
  auth.exports<AuthExports>()->handler->identify(named);
  CHECK(named.account == "alice, bob");
  CHECK(sends(auth.exports<AuthExports>()->handler));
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

TEST_CASE("the hash of the empty password lets nobody in") {
  ComponentHarness auth(otelcol_auth_basic);
  REQUIRE(auth.update(R"(htpasswd { inline = "u:{SHA}2jmj7l5rSw0yVb/vlWAYkK/YBwk=" })"));
  const AuthHandlerPointer handler = auth.exports<AuthExports>()->handler;
  CHECK_FALSE(handler->authenticate({{"Authorization", "Basic dTo="}}));
}

TEST_CASE("entries that are no passwords match nothing") {
  for (const char* entry : {"", "!", "*", "!!", "*LK*", "!$apr1$r31.....$HqJZimcKQFAMYayBlzkrA/",
                            "$argon2id$v=19$m=16,t=2,p=1$c2FsdHNhbHQ$aGFzaA", "{MD5}aGFzaA=="})
    CHECK_MESSAGE(!fits_hash(entry, entry), entry);
  CHECK(fits_hash("!mportant", "!mportant"));
  CHECK(fits_hash("myPassword", "rqXexS6ZhobKA"));
}

TEST_CASE("no beginning of a hash is a password") {
  for (const std::string hash :
       {"$apr1$r31.....$HqJZimcKQFAMYayBlzkrA/", "{SHA}VBPuJHI7uixaa6LQGWx4s+5GKNE=",
        "$2y$05$c4WoMPo3SXsafkva.HHa6uXQZWr7oboPiC2bT/r7q1BB8I2s0BRqC"}) {
    for (size_t size = 0; size <= hash.size(); ++size)
      CHECK_FALSE_MESSAGE(fits_hash(hash.substr(0, size), hash.substr(0, size)), size);
  }
}

TEST_CASE("otelcol.auth.basic refuses a user without a password") {
  ComponentHarness auth(otelcol_auth_basic);
  REQUIRE(auth.update("username = \"ann\"\nhtpasswd { inline = \"bob:x\" }"));
  const std::string login = encode_base64("ann:", Base64Alphabet::standard);
  CHECK_FALSE(
      auth.exports<AuthExports>()->handler->authenticate({{"Authorization", "Basic " + login}}));
}

TEST_CASE("otelcol.auth.basic computes a slow hash only until the password has matched") {
  const auto data = std::make_unique<crypt_data>();
  const std::string hash = crypt_r("right", "$2y$04$abcdefghijklmnopqrstuu", data.get());
  ComponentHarness auth(otelcol_auth_basic);
  REQUIRE(auth.update("htpasswd { inline = \"bob:" + hash + "\" }"));
  const AuthHandlerPointer handler = auth.exports<AuthExports>()->handler;
  const auto as = [](std::string_view login) {
    return net::Headers{
        {"Authorization", "Basic " + encode_base64(login, Base64Alphabet::standard)}};
  };
  CHECK(handler->is_slow_to_authenticate(as("bob:right")));
  CHECK(clouds::run_on(auth.executor(), handler->authenticate_slowly(as("bob:right"))));
  CHECK_FALSE(handler->is_slow_to_authenticate(as("bob:right")));
  CHECK(handler->authenticate(as("bob:right")));
  for (const char* login : {"bob:wrong", "stranger:right"}) {
    CHECK_MESSAGE(handler->is_slow_to_authenticate(as(login)), login);
    CHECK_FALSE(clouds::run_on(auth.executor(), handler->authenticate_slowly(as(login))));
  }
}

}  // namespace otelcol::auth_basic
}  // namespace alloy
