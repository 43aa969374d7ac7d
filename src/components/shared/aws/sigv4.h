// Signs requests with AWS Signature Version 4.
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "net/http/http_message.h"
#include "net/url.h"

namespace alloy::aws {

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token;  // Only temporary credentials have a token.
};

// The data to sign. `headers` are signed in addition to Host and the date.
struct SignableRequest {
  std::string_view method;
  const net::Url& url;
  const net::Headers& headers;
  std::string_view body;
  std::string_view region;
  std::string_view service;  // The service's name, such as "ec2" or "aps".
};

// Percent-encodes all characters but the unreserved ones of RFC 3986 and those in `also_plain`.
std::string escape(std::string_view text, std::string_view also_plain = {});

// Returns the headers X-Amz-Date, Authorization and, with a session token, X-Amz-Security-Token.
net::Headers sign(const SignableRequest& request, const Credentials& credentials, WallTime now);

// Returns the URL with the signature in its query. Anyone who has it can use it until it expires.
std::string presign(const SignableRequest& request, const Credentials& credentials, WallTime now,
                    std::chrono::seconds lifetime);

}  // namespace alloy::aws
