// Knows the headers that `http_headers` may not set.
#pragma once

#include <string_view>

#include "base/ascii.h"
#include "base/contains.h"

namespace alloy {

// Tells whether the client sets the header itself, or has another argument for it.
inline bool is_reserved_header(std::string_view name) {
  constexpr std::string_view reserved[] = {"authorization",
                                           "host",
                                           "content-encoding",
                                           "content-length",
                                           "content-type",
                                           "user-agent",
                                           "connection",
                                           "keep-alive",
                                           "proxy-authenticate",
                                           "proxy-authorization",
                                           "www-authenticate",
                                           "accept-encoding",
                                           "x-prometheus-remote-write-version",
                                           "x-prometheus-remote-read-version",
                                           "x-prometheus-scrape-timeout-seconds",
                                           "x-amz-date",
                                           "x-amz-security-token",
                                           "x-amz-content-sha256"};
  return contains(reserved, ascii::lower(name));
}

}  // namespace alloy
