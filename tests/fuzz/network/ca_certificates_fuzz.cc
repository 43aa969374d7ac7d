// Files of CA certificates, whose blocks may be damaged, and the names in certificates.
#include <string_view>

#include "net/tls/ca_certificates.h"
#include "net/tls/certificate_names.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const alloy::net::CaCertificates ca_certificates({reinterpret_cast<const char*>(data), size});
  for (const std::string_view certificate : ca_certificates.all()) {
    (void)alloy::net::is_certificate_for(certificate, "loki.monitoring");
    (void)alloy::net::is_certificate_for(certificate, "127.0.0.1");
  }
  return 0;
}
