// Chooses the proxy for a request.
#pragma once

#include <string>

#include "net/http/client/http_client_options.h"
#include "net/url.h"

namespace alloy::net {

// Tells whether NO_PROXY excludes this host. It is a comma-separated list of "*", addresses,
// networks (10.0.0.0/8) and domains, which include their subdomains; with a leading dot only those.
// All except networks can have a port. This machine is always excluded.
bool bypasses_proxy(std::string_view no_proxy, std::string_view host_name, std::string_view port);

// Returns the URL of the proxy for a request, or an empty text.
std::string choose_proxy(const ProxyOptions& options, const Url& url);

// Reads what choose_proxy() has returned, which may lack a scheme. The result has a port. As in Go,
// the last "@" ends the credentials; the error doesn't show them.
Result<Url> parse_proxy(std::string_view text);
// Returns the value of Proxy-Authorization for a proxy with a user.
std::string proxy_authorization(const Url& proxy);

// The port of a URL, or the usual one of its scheme.
std::string port_or_default(const Url& url);

}  // namespace alloy::net
