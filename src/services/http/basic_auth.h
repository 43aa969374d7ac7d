// Authenticates clients of the HTTP server: the `auth` part of the http block.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/http_message.h"

namespace alloy {

// Takes the same time wherever the first difference is: for comparing secrets.
bool equal_in_constant_time(std::string_view given, std::string_view wanted);

struct HttpAuth {
  std::string username;
  std::string password;
  bool allows_empty_password = false;  // If false, an empty password lets nobody in.
  // The paths that need credentials: those that begin with one of `paths`, or all others.
  std::vector<std::string> paths;
  bool authenticate_matching_paths = false;

  // Tells whether the request is allowed. `counterpart` is Grafana Alloy's path for the same thing:
  // a list of guarded paths that was written for that program covers our routes too.
  bool allows(const net::ServerRequest& request, std::string_view counterpart) const;
};

}  // namespace alloy
