// OpenSSL's digests.
#include "text/digest.h"

#include <array>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "text/hex.h"

namespace alloy {
namespace {

using Bytes = std::array<unsigned char, EVP_MAX_MD_SIZE>;

std::string hex_of(const Bytes& bytes, unsigned size) {
  return to_hex({reinterpret_cast<const char*>(bytes.data()), size});
}

std::string digest(const EVP_MD* kind, std::string_view text) {
  Bytes bytes{};
  unsigned size = 0;
  EVP_Digest(text.data(), text.size(), bytes.data(), &size, kind, nullptr);
  return hex_of(bytes, size);
}

std::string keyed_digest(const EVP_MD* kind, std::string_view key, std::string_view text) {
  Bytes bytes{};
  unsigned size = 0;
  HMAC(kind, key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), bytes.data(), &size);
  return hex_of(bytes, size);
}

}  // namespace

std::string md5_hex(std::string_view text) { return digest(EVP_md5(), text); }
std::string sha1_hex(std::string_view text) { return digest(EVP_sha1(), text); }
std::string sha256_hex(std::string_view text) { return digest(EVP_sha256(), text); }
std::string sha512_hex(std::string_view text) { return digest(EVP_sha512(), text); }
std::string sha3_256_hex(std::string_view text) { return digest(EVP_sha3_256(), text); }

std::string hmac_sha256_hex(std::string_view key, std::string_view text) {
  return keyed_digest(EVP_sha256(), key, text);
}
std::string hmac_sha512_hex(std::string_view key, std::string_view text) {
  return keyed_digest(EVP_sha512(), key, text);
}

}  // namespace alloy
