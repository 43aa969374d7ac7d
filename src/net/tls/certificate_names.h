// Tells whom a certificate is for, where a library verifies the rest of it.
#pragma once

#include <string>
#include <string_view>

namespace alloy::net {

// Tells whether a certificate (DER) is for a host: a name or an IP address.
bool is_certificate_for(std::string_view certificate, const std::string& host);

}  // namespace alloy::net
