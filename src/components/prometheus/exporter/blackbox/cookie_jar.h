// The cookies of one chain of redirects (the parts of RFC 6265 that matter for so short a time).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/http/http_message.h"
#include "net/url.h"

namespace alloy::prometheus::exporter_blackbox {

class CookieJar {
 public:
  // Stores the cookies that the response from `url` sets.
  void take(const net::Url& url, const net::Headers& answer);
  // Returns the Cookie header for a request to `url`, or an empty text.
  std::string give(const net::Url& url) const;

 private:
  struct Cookie {
    std::string name;
    std::string value;
    std::string domain;
    bool is_for_subdomains = false;
    std::string path;
    bool is_secure = false;
  };
  std::vector<Cookie> cookies_;
};

}  // namespace alloy::prometheus::exporter_blackbox
