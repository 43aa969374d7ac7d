// Redirects lead to the right place, and only harmless headers go along.
#include <fmt/format.h>

#include "net/http/client/echoed_credentials.h"
#include "net/http/client/http_client.h"
#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using namespace test;

std::unique_ptr<HttpClient> make_redirected(Executor& executor, HttpClientOptions options = {}) {
  return HttpClient::create(executor.any(), std::move(options)).value();
}

TEST_CASE("redirects are followed, credentials stay with their host") {
  Executor executor(2);
  RunningServer other(executor, [](ServerRequest request) -> Task<ServerResponse> {
    ServerResponse response;
    response.body = fmt::format("auth={};", request.headers.get("Authorization"));
    co_return response;
  });
  RunningServer server(executor, [&](ServerRequest request) -> Task<ServerResponse> {
    ServerResponse response;
    response.status = 302;
    if (request.path == "/near") response.headers.add("Location", "/end");
    if (request.path == "/far") {
      response.headers.add("Location", fmt::format("http://localhost:{}/x", other->port()));
    }
    if (request.path == "/loop") response.headers.add("Location", "/loop");
    if (request.path == "/end") {
      response.status = 200;
      response.body = request.headers.get("Authorization");
    }
    co_return response;
  });
  HttpClientOptions options;
  options.authorization = Authorization{.credentials = "t"};
  const auto client = make_redirected(executor, options);
  CHECK(get(executor, *client, server.url("/near")).value().body == "Bearer t");
  CHECK(get(executor, *client, server.url("/far")).value().body.contains("auth=;"));
  CHECK(get(executor, *client, server.url("/loop")).error().message() ==
        "Get \"/loop\": stopped after 10 redirects");
  options.follow_redirects = false;
  const auto stubborn = make_redirected(executor, options);
  CHECK(get(executor, *stubborn, server.url("/near")).value().status == 302);
}

TEST_CASE("an error that quotes the request shows none of its credentials") {
  Executor executor(2);
  RunningServer server(executor, [](ServerRequest request) -> Task<ServerResponse> {
    ServerResponse response;
    response.status = 400;
    response.body =
        fmt::format("{} {} password-1 key-in-url tenant-name", request.headers.get("Authorization"),
                    request.headers.get("X-Api-Key"));
    co_return response;
  });
  HttpClientOptions options;
  options.basic_auth = BasicAuth{.username = "a", .password = "password-1"};
  options.headers.add("X-Api-Key", "key-in-header");
  const auto client = make_redirected(executor, options);
  CHECK(get(executor, *client, server.url("/?api_key=key-in-url&a=tenant-name")).value().body ==
        "Basic xxxxxxxxxxxxxxxx xxxxxxxxxxxxx xxxxxxxxxx xxxxxxxxxx tenant-name");
}

TEST_CASE("a key under any name is also hidden if it belongs to a single request or call") {
  Headers sent;
  sent.add("x-license", "Bearer a-key-under-any-name");
  sent.add("X-Scope-OrgID", "a-tenant-with-a-long-name");
  std::string answer = "a-key-under-any-name is wrong for a-tenant-with-a-long-name";
  hide_echoed_credentials(answer, sent);
  CHECK(answer == "xxxxxxxxxxxxxxxxxxxx is wrong for a-tenant-with-a-long-name");
}

TEST_CASE("credentials are also hidden if they are escaped, have blanks or any header's name") {
  Executor executor(2);
  RunningServer server(executor, [](ServerRequest) -> Task<ServerResponse> {
    co_return ServerResponse{.status = 400,
                             .body = R"(ab\/cd\u002Bef\u003d, a few words, a-key-under-any-name, )"
                                     R"(it\'s\\mine, two\\in-a-row)"};
  });
  HttpClientOptions options;
  options.headers.add("X-Api-Key", "ab/cd+ef=");
  options.headers.add("Authorization", "Bearer a few words");
  options.headers.add("X-Token", R"(it's\mine)");
  options.headers.add("X-Secret", R"(two\\in-a-row)");
  options.headers.add("X-Foo", "a-key-under-any-name");
  const auto client = make_redirected(executor, options);
  CHECK(get(executor, *client, server.url("/")).value().body.find_first_not_of("x, ") ==
        std::string::npos);
}

TEST_CASE("credentials are also hidden if they were in a login's body, and from streams") {
  Executor executor(2);
  RunningServer server(executor, [](ServerRequest) -> Task<ServerResponse> {
    co_return ServerResponse{.status = 400, .body = "in-a-body in-header"};
  });
  const auto client = make_redirected(executor, {});
  for (const std::string_view body :
       {"a=b&client_secret=in-a-body", R"({"password":"in-a-body"})"}) {
    Request request{.method = "POST", .url = server.url("/"), .body = body, .body_size_max = 0};
    request.headers.add("X-Honeycomb-Team", "in-header");
    if (body[0] == 'a') request.headers.add("Content-Type", "application/x-www-form-urlencoded");
    std::string streamed;
    request.on_body = [&](std::string_view piece) -> Result<> {
      streamed += piece;
      return {};
    };
    CHECK(wait_for(executor, client->fetch(std::move(request), StopToken{})).value().status == 400);
    CHECK(streamed == "xxxxxxxxx xxxxxxxxx");
  }
}

TEST_CASE("what may be a secret does not follow a redirect to another host") {
  Executor executor(2);
  const auto show_headers = [](ServerRequest request) -> Task<ServerResponse> {
    ServerResponse response;
    for (const char* name : {"X-Api-Key", "X-Consul-Token", "Cookie", "Content-Type",
                             "X-Scope-OrgID", "X-Prometheus-Remote-Write-Version"}) {
      response.body += fmt::format("{}={};", name, request.headers.get(name));
    }
    co_return response;
  };
  RunningServer other(executor, show_headers);
  RunningServer server(executor, [&](ServerRequest request) -> Task<ServerResponse> {
    if (request.path == "/end") co_return co_await show_headers(std::move(request));
    ServerResponse response;
    response.status = 307;
    response.headers.add("Location", request.path == "/near"
                                         ? "/end"
                                         : fmt::format("http://localhost:{}/", other->port()));
    co_return response;
  });
  HttpClientOptions options;
  options.headers.add("X-Api-Key", "configured");
  const auto client = make_redirected(executor, options);
  const auto ask = [&](std::string_view path) {
    Request request;
    request.url = server.url(path);
    request.headers.add("X-Consul-Token", "t");
    request.headers.add("Cookie", "c");
    request.headers.add("Content-Type", "text/plain");
    request.headers.add("X-Scope-OrgID", "tenant");
    request.headers.add("X-Prometheus-Remote-Write-Version", "2.0.0");
    return wait_for(executor, client->fetch(std::move(request), StopToken{})).value().body;
  };
  CHECK(ask("/near") ==
        "X-Api-Key=configured;X-Consul-Token=t;Cookie=c;Content-Type=text/plain;"
        "X-Scope-OrgID=tenant;X-Prometheus-Remote-Write-Version=2.0.0;");
  CHECK(ask("/far") ==
        "X-Api-Key=;X-Consul-Token=;Cookie=;Content-Type=text/plain;"
        "X-Scope-OrgID=tenant;X-Prometheus-Remote-Write-Version=2.0.0;");
}

TEST_CASE("errors of a redirect don't show what its URL may hide") {
  Executor executor(2);
  RunningServer server(executor, [&](ServerRequest request) -> Task<ServerResponse> {
    ServerResponse response;
    response.status = 302;
    const bool is_broken = request.path == "/broken";
    response.headers.add("Location", is_broken ? "http://u:secret@[host/?signature=secret"
                                               : "http://u:secret@127.0.0.1:1/x?signature=secret");
    co_return response;
  });
  const auto client = make_redirected(executor);
  for (const char* path : {"/broken", "/refused"}) {
    const auto answer = get(executor, *client, server.url(path));
    REQUIRE(!answer);
    CHECK_MESSAGE(!answer.error().message().contains("secret"), answer.error().message());
  }
}

}  // namespace
}  // namespace alloy::net
