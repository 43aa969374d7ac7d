#include "services/pages/page_files.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/gzip/gzip.h"

namespace alloy::pages {
namespace {

struct PageFilesFixture {
  Executor executor{1};
  std::string index = gzip("<base href=\"{{base}}\" />");
  std::string script = gzip("alert");
  std::vector<PageFile> files = {{"index.html", "text/html", bytes(index)},
                                 {"main-1.js", "text/javascript", bytes(script)}};
  HttpRouter router;

  static std::span<const unsigned char> bytes(const std::string& text) {
    return {reinterpret_cast<const unsigned char*>(text.data()), text.size()};
  }
  static Task<> ask(const HttpRouter* router, net::ServerRequest request,
                    net::ServerResponse* into) {
    *into = co_await router->handle(std::move(request));
  }
  net::ServerResponse get(std::string path, net::Headers headers = {{"Accept", "text/html"}}) {
    net::ServerResponse response;
    net::ServerRequest request;
    request.path = std::move(path);
    request.headers = std::move(headers);
    executor.run(ask(&router, std::move(request), &response));
    return response;
  }
};

TEST_CASE("one document serves all pages below the prefix, and nothing else") {
  PageFilesFixture f;
  add_page_routes(f.router, "/ui", f.files);
  for (const char* path : {"/ui/", "/ui/graph", "/ui/component/loki.write.a", "/ui/debug/a/b.c"})
    CHECK(f.get(path).body == "<base href=\"/ui/\" />");
  for (const char* path : {"/", "/graph", "/ui/other", "/ui/assets/index.html"})
    CHECK(f.get(path).status == 404);
  CHECK(f.get("/ui/", {}).status == 404);  // No browser.
}

TEST_CASE("pages allow no script, style or request of another origin") {
  PageFilesFixture f;
  add_page_routes(f.router, "", f.files);
  const auto policy = std::string(f.get("/").headers.get("Content-Security-Policy"));
  CHECK(policy.starts_with("default-src 'none'; script-src 'self'; style-src 'self';"));
  CHECK(policy.find("unsafe") == std::string::npos);
}

TEST_CASE("files go out compressed to whoever takes that, and stay known") {
  PageFilesFixture f;
  add_page_routes(f.router, "", f.files);
  const auto packed = f.get("/assets/main-1.js", {{"Accept-Encoding", "gzip, br"}});
  CHECK(packed.headers.get("Content-Encoding") == "gzip");
  CHECK(packed.body == f.script);
  CHECK(packed.headers.get("Cache-Control").find("immutable") != std::string_view::npos);
  CHECK(f.get("/assets/main-1.js").body == "alert");
}

TEST_CASE("a program without its pages says so") {
  PageFilesFixture f;
  add_page_routes(f.router, "", {});
  CHECK(f.get("/").body.find("Node.js") != std::string::npos);
  CHECK(f.get("/graph").status == 404);
}

}  // namespace
}  // namespace alloy::pages
