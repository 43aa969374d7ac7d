// Servers and proxies may quote a request in their error, which then goes into logs and pages.
#pragma once

#include <string>
#include <string_view>

#include "net/http/client/http_client.h"

namespace alloy::net {

// Overwrites the request's credentials in the body of an error. The size stays the same, so binary
// formats remain readable. `authorization` is what the client has added to the headers.
void hide_echoed_credentials(Response& response, const Request& request,
                             const HttpClientOptions& options, std::string_view authorization);
// Overwrites the credentials from the headers `sent` in any text from a server.
void hide_echoed_credentials(std::string& answer, const Headers& sent);
// Overwrites a secret that was sent under a name that doesn't mark it as a credential.
void hide_echoed_secret(std::string& answer, std::string_view secret);

}  // namespace alloy::net
