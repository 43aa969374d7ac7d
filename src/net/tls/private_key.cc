#include "net/tls/private_key.h"

#include <memory>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "net/tls/openssl_values.h"

namespace alloy::net {

Result<PrivateKey> read_private_key(std::string_view pem, const std::string& password) {
  using Memory = std::unique_ptr<BIO, decltype(&BIO_free_all)>;
  const Memory file(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free_all);
  // Without a callback the last argument is the password.
  std::string secret = password;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(file.get(), nullptr, nullptr, secret.data()), &EVP_PKEY_free);
  if (!key) return fail("can't read the private key: " + last_openssl_error());

  PrivateKey result;
  const Memory plain(BIO_new(BIO_s_mem()), &BIO_free_all);
  PEM_write_bio_PrivateKey(plain.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  char* text = nullptr;
  const long size = BIO_get_mem_data(plain.get(), &text);
  result.pem.assign(text, static_cast<size_t>(size));

  unsigned char* der = nullptr;
  const int der_size = i2d_PUBKEY(key.get(), &der);
  if (der_size <= 0) return fail("the private key has no public half: " + last_openssl_error());
  result.fingerprint.resize(static_cast<size_t>(EVP_MD_get_size(EVP_sha256())));
  EVP_Digest(der, static_cast<size_t>(der_size),
             reinterpret_cast<unsigned char*>(result.fingerprint.data()), nullptr, EVP_sha256(),
             nullptr);
  OPENSSL_free(der);
  return result;
}

}  // namespace alloy::net
