// Tells whom a certificate is for. Names match as in Go: a wildcard stands for the whole first
// label, whatever follows it, and labels may have underscores.
#pragma once

#include <string>
#include <string_view>

struct x509_st;

namespace alloy::net {

// Tells whether a certificate is for a host: a name, with or without a final dot, or an IP address.
bool is_certificate_for(x509_st* certificate, const std::string& host);
// The same for one in DER, where a library verifies the rest of it.
bool is_certificate_for(std::string_view certificate, const std::string& host);

// Tells whether a certificate lists no host names, so that its common name counts as one. Go has
// given that up, but many private certificates are still like this.
bool is_named_by_subject(x509_st* certificate);

}  // namespace alloy::net
