#include <fstream>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/auth/oauth2/statement.h"
#include "components/otelcol/shared/auth.h"
#include "components/shared/testing/test_cloud_context.h"
#include "net/http/server/http_server.h"
#include "net/testing/test_key_pair.h"
#include "net/url.h"
#include "text/base64.h"

namespace alloy {

extern const ComponentType otelcol_auth_oauth2;

namespace otelcol::auth_oauth2 {
namespace {

// Issues a token with a number for each question, which it remembers.
class Issuer {
 public:
  explicit Issuer(Executor& executor) : executor_(executor), tasks_(executor.any()) {
    server_ = *net::HttpServer::create(executor.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~Issuer() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  std::string url() const { return "http://" + server_->address() + "/token"; }
  // Returns the Authorization field and the form of each request.
  std::vector<std::string> asked() const {
    const MutexLock lock(mutex_);
    return asked_;
  }

 private:
  static Task<net::ServerResponse> answer(Issuer* self, net::ServerRequest request) {
    const auto form = co_await request.body->read_all(1 << 20);
    const MutexLock lock(self->mutex_);
    self->asked_.push_back(
        fmt::format("{} {}", request.headers.get("Authorization"), form.value_or("?")));
    net::ServerResponse response = net::text_response(
        200, fmt::format(R"({{"access_token":"t{}","expires_in":120}})", self->asked_.size()));
    response.headers.set("Content-Type", "application/json");
    co_return response;
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::HttpServer> server_;
  mutable Mutex mutex_;
  std::vector<std::string> asked_ GUARDED_BY(mutex_);
};

std::string authorization_of(ComponentHarness& auth, const AuthHandlerPointer& handler) {
  net::Headers headers;
  const auto result = clouds::run_on(auth.executor(), handler->authorize(headers, {}, {}));
  return result ? std::string(headers.get("Authorization")) : result.error().message();
}

}  // namespace

TEST_CASE("otelcol.auth.oauth2 keeps a token until it has less time left than the buffer") {
  ComponentHarness auth(otelcol_auth_oauth2);
  Issuer issuer(auth.executor());
  const std::string client = fmt::format(
      "client_id = \"a:b\"\nclient_secret = \"c\"\ntoken_url = \"{}\"\n"
      "scopes = [\"x\", \"y\"]\nendpoint_params = {{p = [\"1\", \"2\"]}}\n",
      issuer.url());
  REQUIRE(auth.update(client + "expiry_buffer = \"0s\""));
  const auto keeping = auth.exports<AuthExports>()->handler;
  CHECK(keeping->needs_transport_security());
  CHECK(authorization_of(auth, keeping) == "Bearer t1");
  CHECK(authorization_of(auth, keeping) == "Bearer t1");
  CHECK(issuer.asked() ==
        std::vector<std::string>{
            "Basic YSUzQWI6Yw== grant_type=client_credentials&p=1&p=2&scope=x+y"});
  REQUIRE(auth.update(client));
  const auto renewing = auth.exports<AuthExports>()->handler;
  CHECK(authorization_of(auth, renewing) == "Bearer t2");
  CHECK(authorization_of(auth, renewing) == "Bearer t3");
}

TEST_CASE("otelcol.auth.oauth2 gives a handler no token of the next client in its file") {
  ComponentHarness auth(otelcol_auth_oauth2);
  Issuer issuer(auth.executor());
  const std::string folder = auth.make_options().data_path;
  std::filesystem::create_directories(folder);
  std::ofstream(folder + "/id") << "alice";
  REQUIRE(auth.update(
      fmt::format("client_id_file = \"{}/id\"\ntoken_url = \"{}\"", folder, issuer.url())));
  const auto handler = auth.exports<AuthExports>()->handler;
  CHECK(authorization_of(auth, handler) == "Bearer t1");
  std::ofstream(folder + "/id") << "bob";
  CHECK(authorization_of(auth, handler).ends_with("has just named another tenant or account"));
  outgoing::DestinationIdentity named;
  handler->identify(named);
  CHECK(named.account == "alice");
}

TEST_CASE("otelcol.auth.oauth2 names the endpoint that gave no token") {
  ComponentHarness auth(otelcol_auth_oauth2);
  REQUIRE(auth.update("client_id = \"a\"\ntoken_url = \"http://127.0.0.1:1/t\""));
  CHECK(authorization_of(auth, auth.exports<AuthExports>()->handler)
            .starts_with("failed to get security token from token endpoint (endpoint "
                         "\"http://127.0.0.1:1/t\")"));
  CHECK_FALSE(auth.update("grant_type = \"password\"\ntoken_url = \"http://x\""));
}

TEST_CASE("the JWT grant states who asks, with the user's claims counting more") {
  const Statement statement{.client_id = "me",
                            .key = std::string(net::test_key_pem),
                            .key_id = "k",
                            .algorithm = cloud_tokens::JwtAlgorithm::rs512,
                            .token_url = "http://issuer/t",
                            .claims = {{"sub", Value::string("you")}, {"n", Value::integer(1)}},
                            .scopes = {"a", "b"},
                            .parameters = {{"resource", "r"}}};
  const auto form = make_statement_form(statement, WallTime(std::chrono::seconds(1000)));
  REQUIRE(form);
  CHECK(form->find("grant_type")->second == "urn:ietf:params:oauth:grant-type:jwt-bearer");
  CHECK(form->find("resource")->second == "r");
  const std::string assertion = form->find("assertion")->second;
  const size_t dot = assertion.find('.');
  const auto decode = [](std::string part) {
    while (part.size() % 4 != 0) part += '=';
    return *decode_base64(part, Base64Alphabet::url);
  };
  CHECK(decode(assertion.substr(0, dot)) == R"({"alg":"RS512","typ":"JWT","kid":"k"})");
  const std::string claims = decode(assertion.substr(dot + 1, assertion.rfind('.') - dot - 1));
  CHECK(claims.starts_with(R"({"aud":"http://issuer/t","exp":2800,"iat":1000,"iss":"me","jti":")"));
  CHECK(claims.ends_with(R"(","n":1,"scope":"a b","sub":"you"})"));
  Statement wrong = statement;
  wrong.parameters.emplace("assertion", "mine");
  CHECK_FALSE(make_statement_form(wrong, WallTime()));
}

}  // namespace otelcol::auth_oauth2
}  // namespace alloy
