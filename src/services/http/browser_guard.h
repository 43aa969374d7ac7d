// Keeps other people's web pages out. A page that is open in a browser can send requests to
// whatever that browser reaches, such as a server that listens for this machine alone.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "services/http/http_router.h"

namespace alloy {

// Tells whether a server at this address is only reachable from this machine: "127.0.0.1:12345",
// "localhost:80".
bool is_loopback_address(std::string_view listen_address);

enum class Reach : unsigned char { network, loopback };

// Fails with the reason if the request is refused. Clients other than browsers are allowed, and so
// are browsers that show our own pages or follow a link to one.
Result<> check_browser(const net::ServerRequest& request, Reach reach, Links links);

}  // namespace alloy
