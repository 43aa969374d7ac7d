#include "services/http/browser_guard.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

bool passes(std::string path, net::Headers headers, Reach reach = Reach::loopback,
            std::string host = "localhost:12345", std::string method = "GET") {
  const Links links = path == "/" || path == "/component/a" ? Links::welcome : Links::refused;
  return check_browser({.method = std::move(method),
                        .path = std::move(path),
                        .host = std::move(host),
                        .headers = std::move(headers)},
                       reach, links)
      .has_value();
}

TEST_CASE("programs may call the server what they like and ask for everything") {
  CHECK(passes("/-/reload", {}, Reach::loopback, "alloy.example"));
  CHECK(passes("/-/reload", {{"User-Agent", "curl/8"}}, Reach::network, "alloy.example", "POST"));
}

TEST_CASE("a page of another site can't make requests, but link to ours") {
  const net::Headers image = {{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Mode", "no-cors"}};
  const net::Headers link = {{"Sec-Fetch-Site", "cross-site"},
                             {"Sec-Fetch-Mode", "navigate"},
                             {"Sec-Fetch-Dest", "document"}};
  const net::Headers frame = {{"Sec-Fetch-Site", "cross-site"},
                              {"Sec-Fetch-Mode", "navigate"},
                              {"Sec-Fetch-Dest", "iframe"}};
  for (const Reach reach : {Reach::loopback, Reach::network}) {
    CHECK_FALSE(passes("/-/reload", image, reach));
    CHECK_FALSE(passes("/metrics", image, reach));
    CHECK_FALSE(passes("/-/reload", link, reach));
    CHECK_FALSE(passes("/-/support", link, reach));
    CHECK_FALSE(passes("/", link, reach, "localhost:12345", "POST"));
    CHECK(passes("/component/a", link, reach));
    CHECK_FALSE(passes("/component/a", frame, reach));
    CHECK(passes("/-/reload", {{"Sec-Fetch-Site", "same-origin"}, {"Origin", "http://proxy"}}));
    CHECK(passes("/-/reload", {{"Sec-Fetch-Site", "none"}}));
  }
}

TEST_CASE("browsers that say less are known by where a page comes from") {
  CHECK_FALSE(passes("/-/reload", {{"Origin", "http://evil.example"}}));
  CHECK_FALSE(passes("/-/reload", {{"Origin", "null"}}));
  CHECK_FALSE(passes("/-/reload", {{"Origin", "http://localhost:80"}}));
  CHECK(passes("/-/reload", {{"Origin", "http://localhost:12345"}}));
  CHECK(passes("/-/reload", {{"Origin", "https://a.example"}, {"X-Forwarded-Host", "a.example"}}));
}

TEST_CASE("a name that somebody has led to this machine is no name for its own server") {
  const net::Headers browser = {{"Accept-Language", "en"}};
  CHECK_FALSE(passes("/", browser, Reach::loopback, "evil.example:12345"));
  CHECK_FALSE(passes("/", browser, Reach::loopback, "notlocalhost"));
  CHECK(passes("/", browser, Reach::network, "alloy.example:12345"));
  for (const char* host : {"localhost", "LOCALHOST:1", "a.localhost:1", "127.0.0.1:1", "[::1]:1"})
    CHECK_MESSAGE(passes("/", browser, Reach::loopback, host), host);
}

TEST_CASE("addresses that only this machine reaches are known") {
  for (const char* address : {"127.0.0.1:12345", "localhost:80", "[::1]:80", "127.1.2.3:1"})
    CHECK_MESSAGE(is_loopback_address(address), address);
  for (const char* address : {"0.0.0.0:12345", ":80", "[::]:80", "10.0.0.1:1", "alloy:1"})
    CHECK_MESSAGE(!is_loopback_address(address), address);
}

}  // namespace
}  // namespace alloy
