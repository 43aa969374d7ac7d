// Decides which pages may send data from a browser (CORS, fetch.spec.whatwg.org).
#pragma once

#include <span>
#include <string>

#include "net/http/http_message.h"

namespace alloy::faro::receiver {

// Tells whether the request is the OPTIONS request before a payload.
bool is_preflight(const net::ServerRequest& request);
net::ServerResponse answer_preflight(std::span<const std::string> origins,
                                     const net::ServerRequest& request);
// Lets the page that sent a request read the answer, if it is from one of the origins.
void allow_origin(std::span<const std::string> origins, const net::Headers& request,
                  net::Headers& answer);

}  // namespace alloy::faro::receiver
