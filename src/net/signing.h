// Keyed hashes and signatures that prove the origin of a request.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net {

// HMAC (RFC 2104) with SHA-256, as bytes.
std::string hmac_sha256(std::string_view key, std::string_view text);

// Returns SHA-1 in lower-case hexadecimal. Use it only where a protocol requires it.
std::string sha1_hex(std::string_view text);

// Returns the hash as 32 bytes.
std::string sha256(std::string_view bytes);

enum class Digest : unsigned char { sha256, sha384, sha512 };

// RSASSA-PKCS1-v1_5 (RS256, RS384, RS512), as bytes. Fails for what is no private key in PEM.
Result<std::string> sign_rsa(std::string_view text, std::string_view key_pem, Digest digest);
inline Result<std::string> sign_rs256(std::string_view text, std::string_view key_pem) {
  return sign_rsa(text, key_pem, Digest::sha256);
}
// RSASSA-PSS with SHA-256 (PS256).
Result<std::string> sign_ps256(std::string_view text, std::string_view key_pem);

}  // namespace alloy::net
