// Requests that are sent again and again: scrapes, and deliveries through TLS.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <unistd.h>

#include <fmt/format.h>

#include "net/testing/http_test_support.h"
#include "net/testing/test_key_pair.h"
#include "net/testing/test_relay.h"

namespace alloy::net {
namespace {

// Answers with the path, the credentials and the body of each request.
struct RepeatedTo {
  explicit RepeatedTo(HttpClientOptions options = {}, HttpServerOptions server_options = {})
      : server(
            executor, [this](ServerRequest request) { return answer(std::move(request)); },
            std::move(server_options)),
        client(HttpClient::create(executor.any(), std::move(options)).value()) {}

  Task<ServerResponse> answer(ServerRequest request) {
    if (has_moved && request.path == "/old")
      co_return ServerResponse{.status = 302, .headers = {{"Location", "/new"}}};
    const auto body = co_await request.body->read_all(16 << 20);
    co_return ServerResponse{.body = fmt::format("{}{}{}", request.path,
                                                 request.headers.get("Authorization"),
                                                 body.value_or("broken"))};
  }
  std::string ask(Request request) {
    const auto response = test::wait_for(executor, client->fetch(std::move(request), {}));
    return response ? response->body : response.error().message();
  }
  std::string scrape(Duration timeout = 2min, Headers headers = {}) {
    std::string body;
    const std::string error = ask({.url = "http://" + relay.address() + "/old",
                                   .headers = std::move(headers),
                                   .timeout = timeout,
                                   .into = &body});
    return error + body;
  }
  std::string deliver(std::string_view body, Duration timeout = 2min) {
    return ask({.method = "POST", .url = secure_url(), .body = body, .timeout = timeout});
  }
  std::string secure_url() const { return "https://" + relay.address() + "/"; }

  std::atomic<bool> has_moved = false;
  Executor executor{2};
  test::RunningServer server;
  test::Relay relay{server->port()};
  std::unique_ptr<HttpClient> client;
};

HttpServerOptions with_test_certificate() {
  HttpServerOptions options;
  options.tls.emplace();
  options.tls->cert_pem = test_certificate_pem;
  options.tls->key_pem = test_key_pem;
  return options;
}

}  // namespace

TEST_CASE("a repeated request keeps its connection, its deadline and its errors") {
  RepeatedTo target;
  for (int i = 0; i < 3; ++i) CHECK(target.scrape() == "/old");
  CHECK(target.relay.connections() == 1);
  target.relay.go_silent();
  CHECK(target.scrape(20ms) ==
        fmt::format("Get \"http://{}/old\": context deadline exceeded", target.relay.address()));
  CHECK(target.scrape() == "/old");
}

TEST_CASE("a repeated request follows redirects that begin later, and only while they last") {
  RepeatedTo target;
  CHECK(target.scrape() == "/old");
  target.has_moved = true;
  for (int i = 0; i < 2; ++i) CHECK(target.scrape() == "/new");
  target.has_moved = false;
  CHECK(target.scrape() == "/old");
}

TEST_CASE("requests for one URL with different fields are not taken for each other") {
  RepeatedTo target;
  for (const std::string token : {"a", "a", "b", "a"})
    CHECK(target.scrape(2min, {{"Authorization", token}}) == "/old" + token);
  CHECK(target.scrape() == "/old");
}

TEST_CASE("a repeated request has the credentials that their file has now") {
  const auto file = std::filesystem::temp_directory_path() / fmt::format("repeated-{}", ::getpid());
  RepeatedTo target({.authorization = Authorization{.credentials_file = file}});
  for (const std::string token : {"first", "second"}) {
    std::ofstream(file) << token;
    CHECK(target.scrape() == "/oldBearer " + token);
  }
  std::filesystem::remove(file);
}

TEST_CASE("deliveries through TLS and HTTP/1 share a connection until it falls silent") {
  RepeatedTo backend({.tls = {.insecure_skip_verify = true}, .enable_http2 = false},
                     with_test_certificate());
  for (const size_t size : {1, 65'000, 66'000, 3'000'000}) {
    std::string body;
    while (body.size() < size) body += std::to_string(body.size());
    CHECK((backend.deliver(body) == "/" + body));
  }
  CHECK(backend.relay.connections() == 1);
  backend.relay.go_silent();
  CHECK(backend.deliver("x", 20ms) ==
        fmt::format("Post \"{}\": context deadline exceeded", backend.secure_url()));
  CHECK(backend.deliver("x") == "/x");
}

TEST_CASE("nothing is delivered through HTTP/1 to a server that can't be verified") {
  RepeatedTo backend({.enable_http2 = false}, with_test_certificate());
  CHECK(backend.deliver("x").contains("tls: failed to verify certificate"));
}

}  // namespace alloy::net
