#include "net/tls/certificate_names.h"

#include <memory>

#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace alloy::net {

bool is_certificate_for(std::string_view certificate, const std::string& host) {
  ERR_set_mark();  // The caller may be in the middle of a handshake.
  const auto* bytes = reinterpret_cast<const unsigned char*>(certificate.data());
  const std::unique_ptr<X509, decltype(&X509_free)> parsed(
      d2i_X509(nullptr, &bytes, static_cast<long>(certificate.size())), &X509_free);
  int is_match = 0;
  if (parsed) {
    is_match = X509_check_ip_asc(parsed.get(), host.c_str(), 0);
    constexpr int no_address = -2;
    if (is_match == no_address)
      is_match = X509_check_host(parsed.get(), host.data(), host.size(), 0, nullptr);
  }
  ERR_pop_to_mark();
  return is_match == 1;
}

}  // namespace alloy::net
