#include <doctest/doctest.h>

#include "base/text.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/auth/google/handler.h"
#include "components/shared/testing/test_cloud_context.h"
#include "net/testing/test_key_pair.h"

namespace alloy {

extern const ComponentType otelcol_auth_google;

namespace otelcol::auth_google {
namespace {

using clouds::TestCloudContext;

constexpr const char* issuer = "POST https://oauth2.googleapis.com/token";

std::shared_ptr<TestCloudContext> with_service_account() {
  auto around = std::make_shared<TestCloudContext>();
  around->variables["GOOGLE_APPLICATION_CREDENTIALS"] = "/key";
  std::string key;
  append_json_string(key, net::test_key_pem);
  around->files["/key"] = R"({"type":"service_account","client_email":"a@p","project_id":"mine",)"
                          R"("quota_project_id":"payer","private_key":)" +
                          key + "}";
  return around;
}

struct Outcome {
  std::string error;
  net::Headers headers;
};
Outcome authorize(const AuthHandlerPointer& handler) {
  Outcome outcome;
  const auto result = clouds::run_now(handler->authorize(outcome.headers, {}, {}));
  if (!result) outcome.error = result.error().message();
  return outcome;
}

}  // namespace

TEST_CASE("otelcol.auth.google adds a token and the projects of the credentials") {
  const auto around = with_service_account();
  around->answers[issuer] = {{.body = R"({"access_token":"t","expires_in":3600})"}};
  const Outcome found = authorize(make_handler(around, {.scopes = {"a", "b"}}));
  CHECK(found.error.empty());
  CHECK(found.headers.get("Authorization") == "Bearer t");
  CHECK(found.headers.get("X-Goog-Project-ID") == "mine");
  CHECK(found.headers.get("X-Goog-User-Project") == "payer");
  const Outcome told = authorize(make_handler(
      around, {.scopes = {"a"}, .projects = {.project = "yours", .quota_project = "you"}}));
  CHECK(told.headers.get("X-Goog-Project-ID") == "yours");
  CHECK(told.headers.get("X-Goog-User-Project") == "you");
}

TEST_CASE("a backlog belongs to the project that otelcol.auth.google names") {
  outgoing::DestinationIdentity destination;
  make_handler(with_service_account(), {.projects = {.project = "yours"}})->identify(destination);
  CHECK(destination.account == "yours");
}

TEST_CASE("otelcol.auth.google can tell who asks instead: an ID token for an audience") {
  const auto around = with_service_account();
  around->answers[issuer] = {{.body = R"({"id_token":"identity"})"}};
  CHECK(authorize(make_handler(around, {.audience = "https://x"})).headers.get("Authorization") ==
        "Bearer identity");
  around->variables.clear();
  around->variables["GCE_METADATA_HOST"] = "machine";
  around->answers
      ["GET http://machine/computeMetadata/v1/instance/service-accounts/default/"
       "identity"] = {{.body = "of-machine\n"}};
  around->answers["GET http://machine/computeMetadata/v1/project/project-id"] = {{.body = "here"}};
  const Outcome machine = authorize(make_handler(around, {.audience = "https://x"}));
  CHECK(machine.headers.get("Authorization") == "Bearer of-machine");
  CHECK(machine.headers.get("X-Goog-Project-ID") == "here");
}

TEST_CASE("otelcol.auth.google refuses kinds of tokens that there are not") {
  ComponentHarness auth(otelcol_auth_google);
  CHECK_FALSE(auth.update("token_type = \"nope\""));
  CHECK_FALSE(auth.update("token_type = \"id_token\""));
  CHECK(auth.update("token_type = \"id_token\"\naudience = \"x\""));
}

}  // namespace otelcol::auth_google
}  // namespace alloy
