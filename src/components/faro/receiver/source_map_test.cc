#include "components/faro/receiver/source_map.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/faro/receiver/allowed_origins.h"
#include "components/faro/receiver/source_maps.h"
#include "net/http/server/http_server.h"

namespace alloy::faro::receiver {
namespace {

std::string find(const Result<SourceMap>& map, int64_t line, int64_t column) {
  REQUIRE(map);
  const auto place = map->find(line, column);
  if (!place) return "nothing";
  return fmt::format("{} {}:{}:{}", place->function, place->file, place->line, place->column);
}

// The first page is closed while it waits for an answer.
Task<net::ServerResponse> answer(int* asked, StopSource* page, net::ServerRequest request) {
  if (++*asked == 1) {
    page->request_stop();
    Event never;
    co_await never.wait(request.stop);
  }
  co_return net::ServerResponse{.status = 404};
}

// A script with its map in it.
Task<net::ServerResponse> answer_with_map(int* asked, net::ServerRequest) {
  ++*asked;
  co_return net::ServerResponse{
      .body = R"(//# sourceMappingURL=data:,{"version":3,"sources":["a.ts"],"mappings":"AAAA"})"};
}

constexpr std::string_view simple =
    R"({"version": 3, "sources": ["src/a.ts"], "names": ["f"], "mappings": "AAAAA,SASAA;A"})";

}  // namespace

TEST_CASE("a place of a script leads to the source") {
  const auto map = SourceMap::parse(simple, "http://h/js/app.js?v=3");
  CHECK(find(map, 1, 3) == "f http://h/js/src/a.ts?v=3:1:0");
  CHECK(find(map, 1, 12) == "f http://h/js/src/a.ts?v=3:10:0");
  CHECK(find(map, 2, 0) == "nothing");  // The map knows the place, but no source.
  CHECK(find(map, 3, 0) == "nothing");
  CHECK(find(map, 0, 0) == "nothing");
}

TEST_CASE("a map may consist of sections") {
  const std::string json =
      fmt::format(R"({{"version": 3, "sections": [{{"offset": {{"line": 4, "column": 10}},)"
                  R"( "map": {}}}]}})",
                  simple);
  const auto map = SourceMap::parse(json, "http://h/app.js");
  CHECK(find(map, 5, 9) == "nothing");
  CHECK(find(map, 5, 10) == "f http://h/src/a.ts:1:0");
}

TEST_CASE("damaged maps are refused") {
  CHECK_FALSE(SourceMap::parse("", ""));
  CHECK_FALSE(SourceMap::parse(R"({"version": 2})", ""));
  CHECK_FALSE(SourceMap::parse(R"({"version": 3, "sources": [], "mappings": "AAAA"})", ""));
  CHECK_FALSE(SourceMap::parse(R"({"version": 3, "sources": ["a"], "mappings": "!"})", ""));
}

TEST_CASE("a script says in its last line where its map is") {
  CHECK(find_source_map_url("f()\n//# sourceMappingURL=app.js.map\n") == "app.js.map");
  CHECK(find_source_map_url("f()\n//@ sourceMappingURL=a.map") == "a.map");
  CHECK(find_source_map_url("//# sourceMappingURL=a.map\nf()").empty());
  CHECK(decode_data_url("data:application/json;base64,e30=").value_or("") == "{}");
  CHECK(decode_data_url("data:,%7B+%7D").value_or("") == "{+}");
  CHECK_FALSE(decode_data_url("http://h/"));
}

TEST_CASE("an origin allows the scripts of its own host, and those of no other one") {
  for (const char* pattern : {"*", "https://*", "https://shop.test", "https://shop.test/",
                              "https://*.test", "*shop.test", "https://sh?p.test/js/"}) {
    CHECK_MESSAGE(is_from_origin(pattern, "https://shop.test/js/a.js"), pattern);
  }
  CHECK(is_from_origin("http://localhost", "http://localhost:3000/a.js"));
  CHECK_FALSE(is_from_origin("https://shop.test/js/", "https://shop.test/a.js"));
  CHECK_FALSE(is_from_origin("https://shop.test", "https://shop.test.example/a.js"));
  CHECK_FALSE(is_from_origin("https://shop.test", "https://shop.test:1@other.example/a.js"));
  CHECK_FALSE(is_from_origin("https://*.test/", "https://other.example/shop.test/a.js"));
}

TEST_CASE("a page that is closed during a download doesn't make the source map missing") {
  Executor executor{1};
  ManualClock clock;
  MetricRegistry metrics;
  StopSource page;
  int asked = 0;
  const auto server = *net::HttpServer::create(executor.any(), {}, [&](net::ServerRequest request) {
    return answer(&asked, &page, std::move(request));
  });
  TaskGroup tasks(executor.any());
  StopSource end;
  tasks.spawn(server->run(end.get_token()));
  const auto maps = std::make_shared<SourceMaps>(
      SourceMaps::Options{.arguments = {.download_from_origins = {"http://127.0.0.1"}},
                          .client = *net::HttpClient::create(executor.any(), {}),
                          .clock = clock,
                          .metrics = metrics,
                          .logger = Logger(),
                          .blocking = executor.blocking()});
  wire::FaroException exception;
  exception.stack_trace.emplace().push_back({.filename = "http://" + server->address() + "/a.js"});
  executor.run(SourceMaps::resolve(maps, {&exception, 1}, "", page.get_token()));
  CHECK(asked == 1);
  for (int i = 0; i < 2; ++i) executor.run(SourceMaps::resolve(maps, {&exception, 1}, "", {}));
  CHECK(asked == 2);  // The server's own answer is remembered.
  end.request_stop();
  executor.run(tasks.join());
}

TEST_CASE("source maps are kept as far as there is room for them") {
  Executor executor{1};
  ManualClock clock;
  MetricRegistry metrics;
  int asked = 0;
  const auto server = *net::HttpServer::create(executor.any(), {}, [&](net::ServerRequest request) {
    return answer_with_map(&asked, std::move(request));
  });
  TaskGroup tasks(executor.any());
  StopSource end;
  tasks.spawn(server->run(end.get_token()));
  const auto maps = std::make_shared<SourceMaps>(
      SourceMaps::Options{.arguments = {.download_from_origins = {"http://127.0.0.1"}},
                          .client = *net::HttpClient::create(executor.any(), {}),
                          .clock = clock,
                          .metrics = metrics,
                          .logger = Logger(),
                          .blocking = executor.blocking(),
                          .kept_bytes_max = 150});
  const auto resolve = [&](const std::string& name) {
    wire::FaroException exception;
    exception.stack_trace.emplace().push_back(
        {.filename = "http://" + server->address() + name, .line = 1});
    executor.run(SourceMaps::resolve(maps, {&exception, 1}, "", {}));
    return exception.stack_trace->front().filename;
  };
  for (int i = 0; i < 2; ++i) CHECK(resolve("/a.js").ends_with("/a.ts"));
  CHECK(asked == 1);
  CHECK(resolve("/b.js").ends_with("/a.ts"));
  CHECK(resolve("/a.js").ends_with("/a.ts"));
  CHECK(asked == 3);
  end.request_stop();
  executor.run(tasks.join());
}

namespace {

// A site that redirects /to?URL to that URL, and whose other scripts name the source map in their
// query.
struct RedirectingSite {
  RedirectingSite() {
    server = *net::HttpServer::create(executor.any(), {}, [this](net::ServerRequest request) {
      return serve(this, std::move(request));
    });
    tasks.spawn(server->run(end.get_token()));
    origin = "http://" + server->address();
  }
  ~RedirectingSite() {
    end.request_stop();
    executor.run(tasks.join());
  }
  static Task<net::ServerResponse> serve(RedirectingSite* self, net::ServerRequest request) {
    self->asked.push_back(request.path);
    if (request.path == "/to")
      co_return net::ServerResponse{.status = 302, .headers = {{"Location", request.query}}};
    co_return net::ServerResponse{
        .body = request.query.empty() ? "" : "//# sourceMappingURL=" + request.query};
  }
  // Returns the paths that a payload with these scripts makes the component ask for.
  std::vector<std::string> resolve(SourceMapsArguments arguments,
                                   const std::vector<std::string>& scripts,
                                   const std::string& release = "") {
    net::HttpClientOptions client;
    client.follow_redirects = false;
    const auto maps = std::make_shared<SourceMaps>(
        SourceMaps::Options{.arguments = std::move(arguments),
                            .client = *net::HttpClient::create(executor.any(), client),
                            .clock = clock,
                            .metrics = metrics,
                            .logger = Logger(),
                            .blocking = executor.blocking()});
    wire::FaroException exception;
    exception.stack_trace.emplace();
    for (const std::string& script : scripts)
      exception.stack_trace->push_back({.filename = script});
    executor.run(SourceMaps::resolve(maps, {&exception, 1}, release, {}));
    return std::exchange(asked, {});
  }

  Executor executor{1};
  ManualClock clock;
  MetricRegistry metrics;
  TaskGroup tasks{executor.any()};
  StopSource end;
  std::unique_ptr<net::HttpServer> server;
  std::string origin;
  std::vector<std::string> asked;
};
using Paths = std::vector<std::string>;

}  // namespace

TEST_CASE_FIXTURE(RedirectingSite, "every hop of a download has to be allowed") {
  const SourceMapsArguments listed{.download_from_origins = {origin + "/to", origin + "/js/"},
                                   .download_timeout = 1min};
  CHECK(resolve(listed, {origin + "/to?/js/a.js"}) == Paths{"/to", "/js/a.js"});
  CHECK(resolve(listed, {origin + "/to?/private"}) == Paths{"/to"});
  CHECK(resolve(listed, {origin + "/js/a.js?/js/a.map"}) == Paths{"/js/a.js", "/js/a.map"});
  CHECK(resolve(listed, {origin + "/js/a.js?/private"}) == Paths{"/js/a.js"});
}

TEST_CASE_FIXTURE(RedirectingSite, "a pattern for any host doesn't allow local addresses") {
  CHECK(resolve({}, {origin + "/a.js"}).empty());
  CHECK(resolve({.download_from_origins = {"http://*"}}, {origin + "/a.js"}).empty());
  for (const char* ip :
       {"127.1.2.3", "0.0.0.0", "169.254.0.9", "::1", "::", "::ffff:127.0.0.1", "fe80::9"})
    CHECK(is_local_address(ip));
  for (const char* ip : {"192.0.2.1", "2001:db8::1"}) CHECK_FALSE(is_local_address(ip));
}

TEST_CASE_FIXTURE(RedirectingSite, "one payload causes only a few downloads") {
  std::vector<std::string> scripts;
  for (int i = 0; i < 100; ++i) scripts.push_back(fmt::format("{}/{}.js", origin, i));
  CHECK(resolve({.download_from_origins = {origin}, .download_timeout = 1min}, scripts).size() ==
        20);
}

TEST_CASE_FIXTURE(RedirectingSite, "a script or release can't change the URL of a location") {
  SourceMapsArguments arguments{.download = false, .download_timeout = 1min};
  arguments.locations.push_back(
      {TextTemplate::parse(origin + "/maps/{{ .Release }}").value(), "https://shop.test/"});
  CHECK(resolve(arguments, {"https://shop.test/a.js"}, "r1") == Paths{"/maps/r1/a.js.map"});
  for (const std::string name : {"a#", "%2e%2e/a", "%2e%2e%2fa", "a%00"})
    CHECK(resolve(arguments, {"https://shop.test/" + name}, "r1").empty());
  for (const char* release : {"r?", "r#", "%2e%2e"})
    CHECK(resolve(arguments, {"https://shop.test/a.js"}, release).empty());
}

TEST_CASE("metrics have a limited number of names that come from outside") {
  CountedNames<std::string> names("others");
  for (int i = 0; i < 5000; ++i) names.of(fmt::format("{}", i));
  CHECK(names.of("0") == "0");
  CHECK(names.of("4999") == "others");
  CHECK(names.of("new") == "others");
}

}  // namespace alloy::faro::receiver
