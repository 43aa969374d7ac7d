// Files of certificate authorities, whose blocks may be damaged, and the names in certificates.
#include <string_view>

#include "net/tls/authorities.h"
#include "net/tls/certificate_names.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const alloy::net::Authorities authorities({reinterpret_cast<const char*>(data), size});
  for (const std::string_view certificate : authorities.all()) {
    (void)alloy::net::is_certificate_for(certificate, "loki.monitoring");
    (void)alloy::net::is_certificate_for(certificate, "127.0.0.1");
  }
  return 0;
}
