#include "net/tls/openssl_values.h"

#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "net/tls/tls_names.h"

namespace alloy::net {
namespace {

int version_number(TlsVersion version, int otherwise) {
  switch (version) {
    case TlsVersion::tls10:
      return TLS1_VERSION;
    case TlsVersion::tls11:
      return TLS1_1_VERSION;
    case TlsVersion::tls12:
      return TLS1_2_VERSION;
    case TlsVersion::tls13:
      return TLS1_3_VERSION;
    case TlsVersion::unspecified:
      break;
  }
  return otherwise;
}

std::unexpected<Error> openssl_error(std::string_view what) {
  return fail(fmt::format("tls: {}: {}", what, last_openssl_error()), ErrorKind::invalid);
}

Owned<BIO, BIO_free> reader_of(std::string_view text) {
  return Owned<BIO, BIO_free>(
      BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())));
}

// Without this callback, OpenSSL would ask at the terminal for the password of a key.
int give_no_password(char*, int, int, void*) { return 0; }

}  // namespace

Result<> set_protocol(void* native, const ProtocolOptions& options) {
  auto* const context = static_cast<SSL_CTX*>(native);
  const int oldest = version_number(options.min_version, TLS1_2_VERSION);
  SSL_CTX_set_min_proto_version(context, oldest);
  SSL_CTX_set_max_proto_version(context, version_number(options.max_version, 0));
  // Level 1 takes the keys that Go takes. Versions before 1.2 sign with SHA-1, which needs level 0;
  // the verifier has its own limits for certificates.
  SSL_CTX_set_security_level(context, oldest < TLS1_2_VERSION ? 0 : 1);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  TRY(const std::string ciphers, cipher_list(options.cipher_suites));
  if (!ciphers.empty() && SSL_CTX_set_cipher_list(context, ciphers.c_str()) != 1)
    return openssl_error("cipher_suites");
  TRY(const std::string curves, curve_list(options.curve_preferences));
  if (!curves.empty() && SSL_CTX_set1_groups_list(context, curves.c_str()) != 1)
    return openssl_error("curve_preferences");
  return {};
}

Result<> present_certificate(void* native, OwnCertificate own) {
  auto* const context = static_cast<SSL_CTX*>(native);
  const auto chain = reader_of(own.chain);
  const auto read_next = [&chain] {
    return Owned<X509, X509_free>(
        PEM_read_bio_X509(chain.get(), nullptr, give_no_password, nullptr));
  };
  const auto first = read_next();
  if (!first) return openssl_error("failed to find any PEM data in certificate input");
  if (SSL_CTX_use_certificate(context, first.get()) != 1)
    return openssl_error("failed to use the certificate");
  while (const auto next = read_next()) {
    if (SSL_CTX_add1_chain_cert(context, next.get()) != 1)
      return openssl_error("failed to use the certificate chain");
  }
  ERR_clear_error();  // The end of the input counts as an error.
  const Owned<EVP_PKEY, EVP_PKEY_free> key(
      PEM_read_bio_PrivateKey(reader_of(own.key).get(), nullptr, give_no_password, nullptr));
  if (!key) return openssl_error("failed to find any PEM data in key input");
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    return openssl_error("private key does not match public key");
  return {};
}

std::string last_openssl_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error" : reason;
}

std::string tls_error_text(std::string_view detail) {
  constexpr std::string_view no_handshake = "tls: first record does not look like a TLS handshake";
  constexpr std::pair<std::string_view, std::string_view> known[] = {
      {"wrong version number", no_handshake},
      {"packet length too long", no_handshake},
      {"http request", no_handshake},
      {"alert certificate required", "remote error: tls: certificate required"},
      {"alert bad certificate", "remote error: tls: bad certificate"},
      {"alert handshake failure", "remote error: tls: handshake failure"},
      {"alert protocol version", "remote error: tls: protocol version not supported"},
      {"unknown ca", "remote error: tls: unknown certificate authority"},
      {"Connection reset by peer", "read: connection reset by peer"},
      {"SSL_ERROR_SYSCALL", "EOF"},
      {"unexpected eof", "EOF"}};
  for (const auto& [part, text] : known) {
    if (detail.contains(part)) return std::string(text);
  }
  return fmt::format("tls: {}", detail);
}

}  // namespace alloy::net
