#include "net/tls/key_pair.h"

#include <algorithm>
#include <memory>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include "net/tls/openssl_values.h"

namespace alloy::net {
namespace {

using PairBio = Owned<BIO, BIO_free>;
using PairKey = Owned<EVP_PKEY, EVP_PKEY_free>;
using PairCertificate = Owned<X509, X509_free>;
using Bundle = Owned<PKCS12, PKCS12_free>;

PairBio bio_of(std::string_view text) {
  return PairBio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// Without this callback, OpenSSL would ask for the password at the terminal.
int give_password(char* buffer, int size, int, void* password) {
  const std::string& text = *static_cast<const std::string*>(password);
  const size_t length = std::min(text.size(), static_cast<size_t>(size));
  std::copy_n(text.data(), length, buffer);
  return static_cast<int>(length);
}

std::string to_der(X509* certificate) {
  unsigned char* bytes = nullptr;
  const int size = i2d_X509(certificate, &bytes);
  if (size <= 0) return {};
  std::string der(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size));
  OPENSSL_free(bytes);
  return der;
}

std::string to_pem(EVP_PKEY* key) {
  const PairBio out(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<size_t>(std::max(size, 0L))};
}

Result<KeyPair> pair_of(const PairKey& key, const std::vector<PairCertificate>& certificates) {
  if (!key) return fail("found no private key", ErrorKind::invalid);
  if (certificates.empty()) return fail("found no certificate", ErrorKind::invalid);
  KeyPair pair{.key_pem = to_pem(key.get())};
  for (const PairCertificate& certificate : certificates) {
    const bool is_its = X509_check_private_key(certificate.get(), key.get()) == 1;
    pair.certificates.insert(is_its ? pair.certificates.begin() : pair.certificates.end(),
                             to_der(certificate.get()));
  }
  ERR_clear_error();  // Certificates that don't match the key leave an error.
  return pair;
}

Result<KeyPair> read_pem(std::string_view file, const std::string& password) {
  void* given = const_cast<std::string*>(&password);
  const PairKey key(PEM_read_bio_PrivateKey(bio_of(file).get(), nullptr, give_password, given));
  std::vector<PairCertificate> certificates;
  const PairBio text = bio_of(file);
  while (X509* next = PEM_read_bio_X509(text.get(), nullptr, give_password, given))
    certificates.emplace_back(next);
  ERR_clear_error();  // Reaching the end of the PEM text leaves an error.
  return pair_of(key, certificates);
}

}  // namespace

Result<KeyPair> read_key_pair(std::string_view file, const std::string& password) {
  if (file.contains("-----BEGIN ")) return read_pem(file, password);
  const Bundle bundle(d2i_PKCS12_bio(bio_of(file).get(), nullptr));
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (!bundle || PKCS12_parse(bundle.get(), password.c_str(), &key, &own, &others) != 1) {
    ERR_clear_error();
    return fail("it is neither PEM nor PKCS #12 with that password", ErrorKind::invalid);
  }
  const PairKey owned_key(key);
  std::vector<PairCertificate> certificates;
  if (own != nullptr) certificates.emplace_back(own);
  while (X509* next = others != nullptr ? sk_X509_pop(others) : nullptr)
    certificates.emplace_back(next);
  sk_X509_free(others);
  return pair_of(owned_key, certificates);
}

}  // namespace alloy::net
