#include "net/address.h"

#include <doctest/doctest.h>

namespace alloy::net {

TEST_CASE("an address is split into host and port, and joined again") {
  const auto both_ways = [](std::string_view text) {
    const auto parts = split_host_port(text, 7);
    return parts ? join_host_port(parts->host, parts->port) : "refused";
  };
  CHECK(both_ways("db:80") == "db:80");
  CHECK(both_ways("db") == "db:7");
  CHECK(both_ways(":80") == ":80");
  CHECK(both_ways("[::1]:80") == "[::1]:80");
  CHECK(both_ways("[::1]") == "[::1]:7");
  CHECK(both_ways("fe80::1") == "[fe80::1]:7");
  CHECK(both_ways("db:") == "refused");
  CHECK(both_ways("db:8x") == "refused");
  CHECK(both_ways("db:65536") == "refused");
}

}  // namespace alloy::net
