// OpenSSL's settings for the connections that we open, from the options that all clients have.
#pragma once

#include <memory>
#include <string>

#include "base/error.h"
#include "net/http/client/http_client_options.h"
#include "net/tls/tls_material.h"
#include "net/tls/verifier.h"

namespace alloy::net {

// A context never changes, and must outlive its connections.
class TlsClientContext {
 public:
  // Reads the files that the options name.
  static Result<std::shared_ptr<const TlsClientContext>> create(const TlsClientOptions& options);
  static Result<std::shared_ptr<const TlsClientContext>> create(const TlsClientOptions& options,
                                                                TlsMaterial material);
  ~TlsClientContext();
  TlsClientContext(const TlsClientContext&) = delete;
  TlsClientContext& operator=(const TlsClientContext&) = delete;

  const TlsMaterial& material() const { return material_; }
  bool verifies() const { return !options_.insecure_skip_verify; }
  // Returns the name for SNI and verification: `server_name` if it is set, else the host.
  const std::string& name_for(const std::string& host) const {
    return options_.server_name.empty() ? host : options_.server_name;
  }

  // Returns an SSL* for a connection to the server of this name. The caller owns it.
  Result<void*> make_connection(const std::string& name) const;
  // Gives the same settings to the SSL_CTX* that a library has made for one such connection.
  Result<> configure_foreign(void* context, const std::string& name) const;

 private:
  TlsClientContext(TlsClientOptions options, TlsMaterial material,
                   std::shared_ptr<const CaCertificates> ca_certificates);
  Result<> configure(void* context) const;

  const TlsClientOptions options_;
  const TlsMaterial material_;
  const Verifier verifier_;
  void* context_ = nullptr;
};

// Tells whether the certificates and keys of the options can be used.
Result<> check_client_tls(const TlsClientOptions& options);

}  // namespace alloy::net
