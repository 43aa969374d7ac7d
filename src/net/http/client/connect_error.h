// Reads the errors of servers with the Connect protocol.
#pragma once

#include <string>

#include "net/http/client/http_client.h"

namespace alloy::net {

struct ConnectError {
  std::string code;     // A Connect error code, such as "unavailable".
  std::string message;  // The server's error message, or else the HTTP status line.

  std::string to_string() const { return code + ": " + message; }
};

// Reads the error from an unsuccessful response (connectrpc.com/docs/protocol, "Error End-Stream"
// and "HTTP to Error Code"). Proxies on the way respond without an error in JSON.
ConnectError read_connect_error(const Response& response);

}  // namespace alloy::net
