// URLs taken apart, as Go's net/url does it.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::ottl {

struct WebAddress {
  std::string scheme;
  std::string user_info;  // As it is written in the address.
  std::string user;
  std::string password;
  std::string host;  // Without the brackets around IPv6.
  std::string port;
  std::string path;      // With its escapes resolved.
  std::string query;     // As it came.
  std::string fragment;  // With its escapes resolved.
  std::string text;      // All of it, with what an address must not contain escaped.

  // Returns the extension of the file in the path, such as "html".
  std::string_view extension() const;
};

Result<WebAddress> parse_web_address(std::string_view text);

}  // namespace alloy::ottl
