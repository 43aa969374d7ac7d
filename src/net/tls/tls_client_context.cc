#include "net/tls/tls_client_context.h"

#include <fmt/format.h>
#include <openssl/ssl.h>

#include "base/text.h"
#include "net/address.h"
#include "net/tls/openssl_values.h"

namespace alloy::net {
namespace {

// Describes the origin of a certificate or key in messages.
std::string place_of(const std::string& text, const std::string& file) {
  return text.empty() ? "file " + file : "inline";
}

Result<> expect_server(X509_VERIFY_PARAM* parameters, std::string_view name) {
  if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
  if (name.size() <= TLSEXT_MAXLEN_host_name && expect_name(parameters, name)) return {};
  return fail("tls: unusable server name " + quote_abridged(name), ErrorKind::invalid);
}

// Sets SNI to the expected server name. This runs at the handshake's start, so it overrides a
// library's choice. SNI has no final dot, and is never an address (RFC 6066, section 3).
void indicate_name(const SSL* connection, int event, int) {
  if ((event & SSL_CB_HANDSHAKE_START) == 0) return;
  SSL* const ssl = const_cast<SSL*>(connection);
  const char* expected = X509_VERIFY_PARAM_get0_host(SSL_get0_param(ssl), 0);
  std::string name = expected == nullptr ? "" : expected;
  // Only libcurl knows how an international name is spelled in certificates.
  const char* chosen = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (is_international(name) && chosen != nullptr) {
    expect_name(SSL_get0_param(ssl), chosen);
    return;
  }
  if (name.ends_with('.')) name.pop_back();
  char* const indicated = name.empty() || is_ip_address(name) ? nullptr : name.data();
  SSL_set_tlsext_host_name(ssl, indicated);
}

}  // namespace

TlsClientContext::TlsClientContext(TlsClientOptions options, TlsMaterial material,
                                   std::shared_ptr<const CaCertificates> ca_certificates)
    : options_(std::move(options)),
      material_(std::move(material)),
      verifier_({.peer = Verifier::Peer::server,
                 .ca_certificates = ca_certificates,
                 .trusts_system = !ca_certificates || options_.includes_system_ca_certificates}) {}

TlsClientContext::~TlsClientContext() { SSL_CTX_free(static_cast<SSL_CTX*>(context_)); }

Result<std::shared_ptr<const TlsClientContext>> TlsClientContext::create(
    const TlsClientOptions& options) {
  FileCache files;
  TRY(TlsMaterial material, read_tls_material(options, files));
  return create(options, std::move(material));
}

Result<std::shared_ptr<const TlsClientContext>> TlsClientContext::create(
    const TlsClientOptions& options, TlsMaterial material) {
  std::shared_ptr<const CaCertificates> ca_certificates;
  if (!material.ca.empty() || !options.ca_file.empty())
    ca_certificates = std::make_shared<CaCertificates>(material.ca);
  // An empty file may be filled in a moment. Until then it makes nobody trusted.
  const bool is_unusable = !material.ca.empty() && ca_certificates->is_empty();
  if (is_unusable && !options.insecure_skip_verify && !options.includes_system_ca_certificates) {
    return fail("unable to use specified CA cert " + place_of(options.ca_pem, options.ca_file),
                ErrorKind::invalid);
  }
  std::shared_ptr<TlsClientContext> made(
      new TlsClientContext(options, std::move(material), std::move(ca_certificates)));
  made->context_ = SSL_CTX_new(TLS_client_method());
  if (made->context_ == nullptr) return fail("tls: " + last_openssl_error());
  TRY(made->configure(made->context_));
  return made;
}

Result<> TlsClientContext::configure(void* native) const {
  auto* const context = static_cast<SSL_CTX*>(native);
  TRY(set_protocol(context, {options_.min_version, options_.max_version, options_.cipher_suites,
                             options_.curve_preferences}));
  // Like Go, it talks to servers that don't know secure renegotiation (RFC 5746).
  SSL_CTX_set_options(context, SSL_OP_LEGACY_SERVER_CONNECT);
  SSL_CTX_set_info_callback(context, indicate_name);
  SSL_CTX_set_verify(context, verifies() ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  if (verifies()) verifier_.install(context);
  if (material_.cert.empty()) return {};
  auto presented = present_certificate(context, {.chain = material_.cert, .key = material_.key});
  if (presented) return {};
  return std::unexpected(std::move(presented).error().with_context(
      fmt::format("unable to use specified client cert ({}) & key ({})",
                  place_of(options_.cert_pem, options_.cert_file),
                  place_of(options_.key_pem, options_.key_file))));
}

Result<void*> TlsClientContext::make_connection(const std::string& name) const {
  Owned<SSL, SSL_free> ssl(SSL_new(static_cast<SSL_CTX*>(context_)));
  if (!ssl) return fail("tls: " + last_openssl_error());
  if (verifies() || !name.empty()) TRY(expect_server(SSL_get0_param(ssl.get()), name));
  SSL_set_connect_state(ssl.get());
  return static_cast<void*>(ssl.release());
}

Result<> TlsClientContext::configure_foreign(void* context, const std::string& name) const {
  TRY(expect_server(SSL_CTX_get0_param(static_cast<SSL_CTX*>(context)), name));
  return configure(context);
}

Result<> check_client_tls(const TlsClientOptions& options) {
  const bool names_nothing = options.ca_pem.empty() && options.ca_file.empty() &&
                             options.cert_pem.empty() && options.cert_file.empty();
  if (!names_nothing) TRY(TlsClientContext::create(options));
  return {};
}

}  // namespace alloy::net
