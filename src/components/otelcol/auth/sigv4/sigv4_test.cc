#include <doctest/doctest.h>

#include "base/testing/test_variable.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/auth.h"
#include "components/otelcol/shared/testing/test_vendor.h"
#include "components/shared/testing/test_cloud_context.h"

namespace alloy {

extern const ComponentType otelcol_auth_sigv4;

namespace otelcol {
namespace {

std::string signature_of(ComponentHarness& auth, const AuthHandlerPointer& handler,
                         std::string_view url) {
  net::Headers headers = {{"Content-Type", "application/x-protobuf"}, {"X-Other", "x"}};
  const auto result = clouds::run_on(auth.executor(),
                                     handler->authorize(headers, {.url = url, .body = "body"}, {}));
  return result ? std::string(headers.get("Authorization")) : result.error().message();
}

}  // namespace

TEST_CASE("otelcol.auth.sigv4 signs for what it is told, or for what the host's name says") {
  const TestVariable key("AWS_ACCESS_KEY_ID", "AKID");
  const TestVariable secret("AWS_SECRET_ACCESS_KEY", "secret");
  const TestVariable region("AWS_REGION", "sa-east-1");
  ComponentHarness auth(otelcol_auth_sigv4);
  REQUIRE(auth.update("region = \"eu-west-1\"\nservice = \"aps\""));
  const auto told = auth.exports<AuthExports>()->handler;
  CHECK_FALSE(told->serves_grpc());
  CHECK(signature_of(auth, told, "http://127.0.0.1:1/v1/logs")
            .contains("/eu-west-1/aps/aws4_request, "
                      "SignedHeaders=content-length;content-type;host;x-amz-date, "));
  REQUIRE(auth.update(""));
  const auto guessing = auth.exports<AuthExports>()->handler;
  CHECK(signature_of(auth, guessing, "https://aps-workspaces.us-east-2.amazonaws.com/x")
            .contains("/us-east-2/aps/aws4_request"));
  CHECK(signature_of(auth, guessing, "https://search-mine.eu-north-1.es.amazonaws.com/x")
            .contains("/eu-north-1/es/aws4_request"));
  CHECK(signature_of(auth, guessing, "https://example.com/x").contains("/sa-east-1//aws4_request"));
  CHECK(signature_of(auth, guessing, "https://xray.us-east-2.api.aws/x")
            .contains("/us-east-2/xray/aws4_request"));
  REQUIRE(auth.update("service = \"xray\""));
  CHECK(signature_of(auth, auth.exports<AuthExports>()->handler, "https://example.com/x")
            .contains("/sa-east-1/xray/aws4_request"));
}

TEST_CASE("a backlog belongs to the role that otelcol.auth.sigv4 assumes") {
  ComponentHarness auth(otelcol_auth_sigv4);
  TestVendor sts(auth.executor());
  sts.answer("AssumeRole",
             "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>A</AccessKeyId>"
             "<SecretAccessKey>S</SecretAccessKey><SessionToken>T</SessionToken>"
             "<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult>"
             "</AssumeRoleResponse>");
  const TestVariable key("AWS_ACCESS_KEY_ID", "AKID");
  const TestVariable secret("AWS_SECRET_ACCESS_KEY", "secret");
  const TestVariable url("AWS_ENDPOINT_URL", sts.url());
  REQUIRE(auth.update("region = \"eu-west-1\"\nassume_role { arn = \"arn:aws:iam::1:role/r\" }"));
  outgoing::DestinationIdentity destination;
  auth.exports<AuthExports>()->handler->identify(destination);
  CHECK(destination.account == "arn:aws:iam::1:role/r");
}

}  // namespace otelcol
}  // namespace alloy
