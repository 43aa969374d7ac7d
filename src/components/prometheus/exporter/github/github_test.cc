#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/prometheus/exporter/github/answers.h"
#include "components/shared/testing/exporter_harness.h"
#include "net/http/server/http_server.h"

namespace alloy {

extern const ComponentType prometheus_exporter_github;

namespace {

TEST_CASE("prometheus.exporter.github exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_github);
  CHECK(exporter.target_of(R"(repositories = ["grafana/alloy"])") ==
        "integrations/github api.github.com");
  CHECK(exporter.target_of(R"(api_token = "t"
github_app_id = 1
github_app_installation_id = 2
github_app_key_path = "/nowhere")") ==
        "cannot use both token authentication and GitHub App authentication");
  CHECK(exporter.target_of("api_token_file = \"/nowhere\"") ==
        "open /nowhere: no such file or directory");
}

TEST_CASE("prometheus.exporter.github counts pull requests apart from issues") {
  const auto answer = JsonDocument::parse(
      R"({"name":"r","owner":{"login":"o"},"private":true,"stargazers_count":3,"open_issues":7})");
  REQUIRE(answer);
  Metrics metrics;
  prometheus::exporter_github::add_repository(answer->root(), 2, metrics);
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("private=\"true\",repo=\"r\",user=\"o\"} 5\n"));
  CHECK(text.contains("\ngithub_repo_pull_request_count{repo=\"r\",user=\"o\"} 2\n"));
}

// Has a repository with three pull requests on two pages, and one with 120 pages. Refuses clients
// that don't say who they are, as GitHub does.
Task<net::ServerResponse> answer_as_github(net::ServerRequest request) {
  net::ServerResponse response;
  if (request.headers.get("User-Agent").empty()) {
    response.status = 403;
    co_return response;
  }
  const bool is_second_page = request.query.ends_with("&page=2");
  if (request.path == "/repos/o/r/pulls") {
    response.body = is_second_page ? "[{}]" : "[{},{}]";
    if (!is_second_page)
      response.headers.set("Link", fmt::format("<http://{}{}?{}&page=2>; rel=\"next\"",
                                               request.host, request.path, request.query));
  } else if (request.path == "/repos/o/long/pulls") {
    const int page = std::stoi(request.query.substr(request.query.rfind('=') + 1));
    response.body = "[{}]";
    // The first request ends with per_page=100.
    if (page < 219)
      response.headers.set("Link", fmt::format("<http://{}{}?page={}>; rel=\"next\"", request.host,
                                               request.path, page + 1));
  } else if (request.path == "/repos/o/long") {
    response.body = R"({"name":"long","owner":{"login":"o"}})";
  } else if (request.path == "/repos/o/r") {
    response.body = R"({"name":"r","owner":{"login":"o"},"open_issues":7})";
  } else {
    response.body = "[]";
  }
  co_return response;
}

TEST_CASE("prometheus.exporter.github counts the pull requests of all pages") {
  Executor executor{1};
  const auto server = net::HttpServer::create(executor.any(), {}, answer_as_github);
  REQUIRE(server);
  StopSource stop;
  TaskGroup tasks(executor.any());
  tasks.spawn((*server)->run(stop.get_token()));
  {
    ExporterHarness exporter(prometheus_exporter_github);
    REQUIRE(exporter.update(fmt::format(
        "api_url = \"http://{}\"\nrepositories = [\"o/r\", \"o/long\"]", (*server)->address())));
    const std::string text = exporter.scrape();
    CAPTURE(text);
    CHECK(text.contains("\ngithub_repo_pull_request_count{repo=\"r\",user=\"o\"} 3\n"));
    CHECK(text.contains("\ngithub_repo_pull_request_count{repo=\"long\",user=\"o\"} 120\n"));
  }
  stop.request_stop();
  executor.run(tasks.join());
}

}  // namespace
}  // namespace alloy
