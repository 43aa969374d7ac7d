// Digests of texts as hexadecimal numbers.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

std::string md5_hex(std::string_view text);
std::string sha1_hex(std::string_view text);
std::string sha256_hex(std::string_view text);
std::string sha512_hex(std::string_view text);
std::string sha3_256_hex(std::string_view text);

// Digests that only those can make who have the key (RFC 2104).
std::string hmac_sha256_hex(std::string_view key, std::string_view text);
std::string hmac_sha512_hex(std::string_view key, std::string_view text);

}  // namespace alloy
