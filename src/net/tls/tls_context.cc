#include "net/tls/tls_context.h"

#include <array>
#include <sys/stat.h>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/text.h"
#include "net/tls/openssl_values.h"
#include "net/tls/tls_material.h"
#include "net/tls/tls_names.h"
#include "net/tls/verifier.h"

namespace alloy::net {
namespace {

SSL_CTX* server_ctx(void* context) { return static_cast<SSL_CTX*>(context); }

// Prefers HTTP/2 where the client offers it.
int choose_protocol(SSL*, const unsigned char** out, unsigned char* out_size,
                    const unsigned char* in, unsigned in_size, void*) {
  static constexpr unsigned char offered[] = "\x02h2\x08http/1.1";
  unsigned char* chosen = nullptr;
  const int code =
      SSL_select_next_proto(&chosen, out_size, offered, sizeof offered - 1, in, in_size);
  *out = chosen;
  return code == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

std::pair<int64_t, int64_t> stamp(const std::string& path) {
  struct stat info{};
  if (stat(path.c_str(), &info) != 0) return {-1, -1};
  return {info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec, info.st_size};
}

Result<> check_pair(std::string_view name, const std::string& pem, const std::string& file) {
  if (pem.empty() && file.empty()) {
    return fail(fmt::format("must specify either {0}_pem or {0}_file", name), ErrorKind::invalid);
  }
  if (!pem.empty() && !file.empty()) {
    return fail(fmt::format("cannot specify both {0}_pem and {0}_file", name), ErrorKind::invalid);
  }
  return {};
}

// A server that refuses all clients needs no certificate: every handshake fails, as it should.
bool needs_no_certificate(const TlsServerOptions& options) {
  return options.client_auth == ClientAuth::refuse_all && options.cert_pem.empty() &&
         options.cert_file.empty();
}

}  // namespace

Result<> validate(const TlsServerOptions& options) {
  if (needs_no_certificate(options)) return {};
  TRY(check_pair("cert", options.cert_pem, options.cert_file));
  TRY(check_pair("key", options.key_pem, options.key_file));
  if (!options.client_ca_pem.empty() && !options.client_ca_file.empty()) {
    return fail("cannot specify both client_ca_pem and client_ca_file", ErrorKind::invalid);
  }
  const bool has_client_ca = !options.client_ca_pem.empty() || !options.client_ca_file.empty();
  if (has_client_ca && options.client_auth == ClientAuth::no_client_cert) {
    return fail(
        "cannot specify client_ca_pem or client_ca_file when client_auth_type is NoClientCert",
        ErrorKind::invalid);
  }
  TRY(cipher_list(options.cipher_suites));
  TRY(curve_list(options.curve_preferences));
  return {};
}

Result<std::shared_ptr<TlsContext>> TlsContext::create(TlsServerOptions options) {
  TRY(validate(options));
  std::shared_ptr<TlsContext> context(new TlsContext(std::move(options)));
  TRY(context->read_certificate());
  TRY(context->open());
  return context;
}

std::shared_ptr<TlsContext> TlsContext::with_new_client_ca() const {
  const std::string& path = options_.client_ca_file;
  if (path.empty() || stamp(path) == files_.at(path)) return nullptr;
  std::shared_ptr<TlsContext> context(new TlsContext(options_));
  context->cert_ = cert_;
  context->key_ = key_;
  context->files_ = files_;  // The context stays stale until the certificate can be read too.
  return context->open() ? context : nullptr;
}

TlsContext::~TlsContext() { SSL_CTX_free(server_ctx(context_)); }

Result<> TlsContext::open() {
  if (const std::string& path = options_.client_ca_file; !path.empty()) files_[path] = stamp(path);
  context_ = SSL_CTX_new(TLS_server_method());
  if (!context_) return fail("tls: " + last_openssl_error());
  SSL_CTX_set_options(server_ctx(context_), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_alpn_select_cb(server_ctx(context_), choose_protocol, nullptr);
  static constexpr unsigned char session_context[] = "alloy";
  SSL_CTX_set_session_id_context(server_ctx(context_), session_context, sizeof session_context - 1);
  TRY(set_protocol(context_, {options_.min_version, options_.max_version, options_.cipher_suites,
                              options_.curve_preferences}));
  if (!needs_no_certificate(options_))
    TRY(present_certificate(context_, {.chain = cert_, .key = key_}));
  return use_client_ca();
}

Result<> TlsContext::read_certificate() {
  if (needs_no_certificate(options_)) return {};
  const auto read = [this](const std::string& path, const std::string& pem) -> Result<std::string> {
    if (path.empty()) return pem;
    files_.try_emplace(path, stamp(path));
    return read_file(path);
  };
  TRY(cert_, read(options_.cert_file, options_.cert_pem));
  TRY(key_, read(options_.key_file, options_.key_pem));
  return {};
}

Result<> TlsContext::use_client_ca() {
  using enum ClientAuth;
  const ClientAuth policy = options_.client_auth;
  if (policy == no_client_cert) return {};
  std::string ca = options_.client_ca_pem;
  if (!options_.client_ca_file.empty()) {
    TRY(ca, read_file(options_.client_ca_file));
  }
  const auto ca_certificates = std::make_shared<const CaCertificates>(ca);
  if (!ca.empty() && ca_certificates->is_empty())
    return fail("failed to append client CA certificates", ErrorKind::invalid);
  // Clients choose their certificate by these names.
  for (const std::string_view der : ca_certificates->all()) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    const Owned<X509, X509_free> parsed(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())));
    if (parsed) SSL_CTX_add_client_CA(server_ctx(context_), parsed.get());
  }
  ERR_clear_error();
  // An empty CA file admits nobody, rather than everybody with a publicly issued certificate.
  const bool names_none = ca.empty() && options_.client_ca_file.empty();
  verifier_ = std::make_shared<const Verifier>(Verifier::Options{
      .peer = Verifier::Peer::client,
      .ca_certificates = ca_certificates,
      .trusts_system = names_none && policy != refuse_all,
      .only_reports = policy == request_client_cert || policy == require_any_client_cert});
  verifier_->install(context_);
  const bool is_optional = policy == request_client_cert || policy == verify_client_cert_if_given;
  SSL_CTX_set_verify(server_ctx(context_),
                     SSL_VERIFY_PEER | (is_optional ? 0 : SSL_VERIFY_FAIL_IF_NO_PEER_CERT),
                     nullptr);
  return {};
}

bool TlsContext::is_stale() const {
  return std::ranges::any_of(files_,
                             [](const auto& file) { return stamp(file.first) != file.second; });
}

}  // namespace alloy::net
