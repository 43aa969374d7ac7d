#include "net/http/client/connect_error.h"

#include <simdjson.h>

namespace alloy::net {
namespace {

std::string_view connect_code_of(int status) {
  switch (status) {
    case 400:
      return "internal";
    case 401:
      return "unauthenticated";
    case 403:
      return "permission_denied";
    case 404:
      return "unimplemented";
    case 429:
    case 502:
    case 503:
    case 504:
      return "unavailable";
    default:
      return "unknown";
  }
}

}  // namespace

ConnectError read_connect_error(const Response& response) {
  ConnectError error{.code = std::string(connect_code_of(response.status)),
                     .message = response.status_line};
  if (!response.headers.get("Content-Type").starts_with("application/json")) return error;
  simdjson::dom::parser parser;
  simdjson::dom::element body;
  if (parser.parse(response.body).get(body) != simdjson::SUCCESS) return error;
  std::string_view text;
  if (body["code"].get(text) == simdjson::SUCCESS && !text.empty()) error.code = text;
  if (body["message"].get(text) == simdjson::SUCCESS && !text.empty()) error.message = text;
  return error;
}

}  // namespace alloy::net
