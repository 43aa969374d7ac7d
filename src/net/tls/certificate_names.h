// Tells whom a certificate is for. Names match as in Go: a wildcard stands for the whole first
// label, whatever follows it, and labels may have underscores.
#pragma once

#include <string>
#include <string_view>

struct x509_st;

namespace alloy::net {

// Says in which part of a certificate a host name was found.
enum class NameMatch : unsigned char {
  none,
  listed,
  // The host is the common name of a certificate that lists no host names. Go no longer accepts
  // that, but many private certificates are still like this.
  subject,
};

// The host is a name, with or without a final dot, or an IP address.
NameMatch match_host(x509_st* certificate, const std::string& host);

// Tells whether a certificate (DER) is for a host, where a library verifies the rest of it.
bool is_certificate_for(std::string_view certificate, const std::string& host);

// Returns the subject of the first certificate in a PEM text. It is empty if there is none.
std::string certificate_subject(std::string_view pem);

}  // namespace alloy::net
