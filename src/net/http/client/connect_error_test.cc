#include "net/http/client/connect_error.h"

#include <doctest/doctest.h>

namespace alloy::net {
namespace {

std::string read(int status, std::string type, std::string body) {
  return read_connect_error({.status = status,
                             .status_line = "the status line",
                             .headers = {{"Content-Type", std::move(type)}},
                             .body = std::move(body)})
      .to_string();
}

TEST_CASE("an error of the Connect protocol is the server's own, or that of the status") {
  const std::string json = "application/json";
  CHECK(read(500, json, R"({"code":"aborted","message":"later"})") == "aborted: later");
  CHECK(read(503, json, R"({"message":"later"})") == "unavailable: later");
  CHECK(read(403, json, "<html>") == "permission_denied: the status line");
  CHECK(read(404, "text/html", R"({"code":"aborted"})") == "unimplemented: the status line");
  CHECK(read(418, json, "[]") == "unknown: the status line");
}

}  // namespace
}  // namespace alloy::net
