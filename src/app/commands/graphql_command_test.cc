#include <doctest/doctest.h>

#include "app/commands/commands.h"
#include "base/executor.h"
#include "net/http/server/http_server.h"

namespace alloy::app {
namespace {

// A server that keeps what it was asked, and answers always the same.
struct FixedEndpoint {
  Executor executor{1};
  int status = 200;
  std::string answer = R"({"data":{"b":1,"a":"<x>"}})";
  std::string asked;
  std::unique_ptr<net::HttpServer> server = *net::HttpServer::create(
      executor.any(), {.listen_address = "127.0.0.1:0"},
      [this](net::ServerRequest request) { return reply(this, std::move(request)); });
  StopSource stop;
  TaskGroup group{executor.any()};

  FixedEndpoint() { group.spawn(server->run(stop.get_token())); }
  ~FixedEndpoint() {
    stop.request_stop();
    executor.run(group.join());
  }

  static Task<net::ServerResponse> reply(FixedEndpoint* self, net::ServerRequest request) {
    self->asked = *co_await request.body->read_all(1000);
    co_return net::ServerResponse{.status = self->status, .body = self->answer};
  }

  int ask(std::string query, std::string& out, std::string& err) const {
    Console console = {.out = [&](std::string_view text) { out += text; },
                       .err = [&](std::string_view text) { err += text; },
                       .read_in = [] { return std::string(); }};
    const std::string endpoint = "--endpoint=http://" + server->address() + "/graphql";
    return execute(root_command("alloy"), {"gql", endpoint, std::move(query)}, console);
  }
};

TEST_CASE_FIXTURE(FixedEndpoint, "gql makes a query of a selection and prints the answer") {
  std::string out;
  std::string err;
  CHECK(ask("alloy { version }", out, err) == 0);
  CHECK(asked == R"({"query":"query { alloy { version } }"})");
  CHECK(out == "{\n  \"data\": {\n    \"a\": \"\\u003cx\\u003e\",\n    \"b\": 1\n  }\n}\n");
  CHECK(err.empty());
  CHECK(ask("{ \"x\" }", out, err) == 0);
  CHECK(asked == R"({"query":"{ \"x\" }"})");
  CHECK(ask("query{a}", out, err) == 0);
  CHECK(asked == R"({"query":"query{a}"})");
  CHECK(ask("queryType { a }", out, err) == 0);
  CHECK(asked == R"({"query":"query { queryType { a } }"})");
}

TEST_CASE_FIXTURE(FixedEndpoint, "gql prints an answer with errors and fails") {
  answer = R"({"errors":[{"message":"no"}],"data":null})";
  std::string out;
  std::string err;
  CHECK(ask("a", out, err) == 1);
  CHECK(out == "{\n  \"errors\": [\n    {\n      \"message\": \"no\"\n    }\n  ]\n}\n");
  CHECK(err == "Error: GraphQL response contains errors\n");
}

TEST_CASE_FIXTURE(FixedEndpoint, "gql says why there is no answer") {
  std::string out;
  std::string err;
  CHECK(ask("component(id: 1) { id }", out, err) == 1);
  CHECK(err == "Error: format GraphQL query: query parameters are not supported\n");
  status = 422;
  answer = "{}\n";
  err.clear();
  CHECK(ask("a", out, err) == 1);
  CHECK(err ==
        "Error: execute GraphQL query: failed to execute request: 422 Unprocessable Entity: {}\n");
  status = 200;
  answer = "hello";
  err.clear();
  CHECK(ask("a", out, err) == 1);
  CHECK(err.contains("failed to parse GraphQL response"));
  answer = std::string((5 << 20) + 1, ' ');
  err.clear();
  CHECK(ask("a", out, err) == 1);
  CHECK(err == "Error: execute GraphQL query: response body exceeds 5242880 bytes\n");
  CHECK(out.empty());
}

}  // namespace
}  // namespace alloy::app
