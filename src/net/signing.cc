// Signing by OpenSSL.
#include "net/signing.h"

#include <array>
#include <memory>

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include "text/digest.h"

namespace alloy::net {
namespace {

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

std::string hmac_sha256(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  ASSERT(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(text), text.size(),
              digest.data(), &size) != nullptr);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

std::string sha1_hex(std::string_view text) { return alloy::sha1_hex(text); }

std::string sha256(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  ASSERT(EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha256(), nullptr) == 1);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

namespace {

enum class Padding : unsigned char { pkcs1, pss };

// A salt as long as the digest is what PS256 asks for (RFC 7518, section 3.5).
bool set_padding(EVP_PKEY_CTX* context, Padding padding) {
  return padding == Padding::pkcs1 ||
         (EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) == 1 &&
          EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) == 1);
}

const EVP_MD* algorithm_of(Digest digest) {
  switch (digest) {
    case Digest::sha256:
      return EVP_sha256();
    case Digest::sha384:
      return EVP_sha384();
    case Digest::sha512:
      return EVP_sha512();
  }
  return EVP_sha256();
}

Result<std::string> sign(std::string_view text, std::string_view key_pem, Padding padding,
                         Digest digest) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(
      BIO_new_mem_buf(key_pem.data(), static_cast<int>(key_pem.size())), &BIO_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(file.get(), nullptr, nullptr, nullptr), &EVP_PKEY_free);
  if (key == nullptr) return fail("the private key can't be read", ErrorKind::invalid);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        &EVP_MD_CTX_free);
  size_t size = 0;
  EVP_PKEY_CTX* settings = nullptr;
  if (EVP_DigestSignInit(context.get(), &settings, algorithm_of(digest), nullptr, key.get()) != 1 ||
      !set_padding(settings, padding) ||
      EVP_DigestSign(context.get(), nullptr, &size, bytes_of(text), text.size()) != 1)
    return fail("the private key can't sign");
  std::string signature(size, '\0');
  if (EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                     bytes_of(text), text.size()) != 1)
    return fail("the private key can't sign");
  signature.resize(size);
  return signature;
}

}  // namespace

Result<std::string> sign_rsa(std::string_view text, std::string_view key_pem, Digest digest) {
  return sign(text, key_pem, Padding::pkcs1, digest);
}

Result<std::string> sign_ps256(std::string_view text, std::string_view key_pem) {
  return sign(text, key_pem, Padding::pss, Digest::sha256);
}

}  // namespace alloy::net
