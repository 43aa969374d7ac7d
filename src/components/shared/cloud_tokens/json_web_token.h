// JSON Web Tokens (RFC 7519) that prove the identity of the program when it requests another token.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::cloud_tokens {

enum class JwtAlgorithm : unsigned char { rs256, rs384, rs512, ps256 };

// Signs a JWT with a private key in PEM format. The header must name the same algorithm.
Result<std::string> sign_jwt(std::string_view header_json, std::string_view claims_json,
                             const std::string& private_key,
                             JwtAlgorithm algorithm = JwtAlgorithm::rs256);

// Encodes bytes as base64url without padding (RFC 4648, section 5).
std::string encode_base64_url(std::string_view bytes);

}  // namespace alloy::cloud_tokens
