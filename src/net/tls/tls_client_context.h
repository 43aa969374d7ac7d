// OpenSSL's settings for a connection we open, from the options that all clients have.
#pragma once

#include <string>

#include "base/error.h"
#include "net/http/client/http_client_options.h"

namespace alloy::net {

// Reads the files that the options name. An SSL_CTX*, which the caller owns.
Result<void*> make_client_context(const TlsClientOptions& options);

// Tells whether the options are valid.
Result<> check_client_tls(const TlsClientOptions& options);

// The expected peer of an SSL*: a host name or an IP address; empty accepts any peer.
Result<> set_server_name(void* ssl, const std::string& name, bool is_verified);

}  // namespace alloy::net
