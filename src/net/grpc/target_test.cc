#include "net/grpc/target.h"

#include <doctest/doctest.h>

namespace alloy::net::grpc {
namespace {

TEST_CASE("targets are read as Go's client does") {
  struct Expected {
    std::string_view text;
    std::string host;
    uint16_t port;
    std::string authority;
  };
  const std::vector<Expected> cases = {
      {"collector:4317", "collector", 4317, "collector:4317"},
      {"dns:///collector:4317", "collector", 4317, "collector:4317"},
      {"dns:collector:4317", "collector", 4317, "collector:4317"},
      {"dns:4317", "dns", 4317, "dns:4317"},
      {"dns://10.0.0.2/collector", "collector", 443, "collector"},
      {"passthrough:///10.0.0.1:1", "10.0.0.1", 1, "10.0.0.1:1"},
      {"[::1]:80", "::1", 80, "[::1]:80"},
      {"::1", "::1", 443, "::1"},
      {":4317", "localhost", 4317, "localhost:4317"},
  };
  for (const Expected& expected : cases) {
    CAPTURE(expected.text);
    const auto target = parse_target(expected.text);
    REQUIRE(target);
    CHECK(target->host == expected.host);
    CHECK(target->port == expected.port);
    CHECK(target->authority == expected.authority);
  }
}

TEST_CASE("a unix socket is a path") {
  CHECK(parse_target("unix:relative.sock")->unix_socket == "relative.sock");
  CHECK(parse_target("unix:///run/x.sock")->unix_socket == "/run/x.sock");
  CHECK(parse_target("unix:///run/x.sock")->authority == "localhost");
  CHECK(parse_target("unix-abstract:name")->unix_socket == std::string("\0name", 5));
}

TEST_CASE("what can't be called is refused") {
  CHECK_FALSE(parse_target(""));
  CHECK_FALSE(parse_target("host:"));
  CHECK_FALSE(parse_target("host:99999"));
  CHECK_FALSE(parse_target("host:http"));
}

}  // namespace
}  // namespace alloy::net::grpc
