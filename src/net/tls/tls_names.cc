#include "net/tls/tls_names.h"

#include <algorithm>

#include "base/text.h"

namespace alloy::net {
namespace {

struct GoName {
  std::string_view go;
  std::string_view openssl;
  bool is_weak = false;
};

constexpr GoName go_ciphers[] = {
    {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA", true},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA", true},
    {"TLS_RSA_WITH_AES_128_CBC_SHA256", "AES128-SHA256", true},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256", true},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384", true},
    {"TLS_AES_128_GCM_SHA256", ""},
    {"TLS_AES_256_GCM_SHA384", ""},
    {"TLS_CHACHA20_POLY1305_SHA256", ""},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "ECDHE-ECDSA-AES128-SHA256", true},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "ECDHE-RSA-AES128-SHA256", true},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"},
};

constexpr GoName go_curves[] = {
    {"CurveP256", "P-256"}, {"CurveP384", "P-384"}, {"CurveP521", "P-521"}, {"X25519", "X25519"}};

Result<std::string> openssl_list(const std::vector<std::string>& names, const auto& known,
                                 std::string_view what) {
  std::string list;
  for (const std::string& name : names) {
    const auto* found = std::ranges::find(known, name, &GoName::go);
    if (found == std::end(known))
      return fail("unknown " + std::string(what) + " " + quote(name), ErrorKind::invalid);
    if (found->openssl.empty()) continue;
    if (!list.empty()) list += ':';
    list += found->openssl;
  }
  return list;
}

}  // namespace

Result<std::string> cipher_list(const std::vector<std::string>& names) {
  return openssl_list(names, go_ciphers, "cipher");
}

Result<std::string> curve_list(const std::vector<std::string>& names) {
  return openssl_list(names, go_curves, "curve");
}

bool is_weak_cipher(std::string_view name) {
  const auto* found = std::ranges::find(go_ciphers, name, &GoName::go);
  return found != std::end(go_ciphers) && found->is_weak;
}

}  // namespace alloy::net
