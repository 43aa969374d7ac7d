// Decides from where scripts and source maps may be downloaded. Anybody can name their addresses.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "net/http/client/http_client.h"

namespace alloy::faro::receiver {

// Tells whether an entry of download_from_origins allows the URL of a script.
bool is_from_origin(std::string_view pattern, std::string_view script);

// Tells whether an address belongs to this machine or its link, where a cloud has its metadata.
bool is_local_address(std::string_view ip);

// Fails unless one of the patterns allows the URL of the request. A pattern for any host doesn't
// allow local addresses. The request then gets the address that was checked, because a second
// lookup could give another one.
Task<Result<>> check_download(std::span<const std::string> patterns, net::Request* request,
                              const net::HttpClient* client, AnyExecutor blocking, StopToken stop);

}  // namespace alloy::faro::receiver
