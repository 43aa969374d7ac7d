// OpenSSL's settings for a port we listen on.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/error.h"
#include "net/tls/tls_server_options.h"

namespace alloy::net {

class Verifier;

// A context must outlive its connections.
class TlsContext {
 public:
  // Reads the files that the options name.
  static Result<std::shared_ptr<TlsContext>> create(TlsServerOptions options);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  // Tells whether a file has changed since it was read.
  bool is_stale() const;
  // Returns a context with the same certificate and the present content of the CA file. It is null
  // if that file hasn't changed, or can't be used.
  std::shared_ptr<TlsContext> with_new_client_ca() const;
  const TlsServerOptions& options() const { return options_; }
  // The SSL_CTX*.
  void* native() const { return context_; }
  // Each handshake holds this pointer while it is under way, so that its owners count them.
  std::shared_ptr<const void> handshake_ticket() const { return handshake_ticket_; }

 private:
  explicit TlsContext(TlsServerOptions options) : options_(std::move(options)) {}
  Result<> read_certificate();
  Result<> open();
  Result<> use_client_ca();

  TlsServerOptions options_;
  std::string cert_;
  std::string key_;
  void* context_ = nullptr;
  std::shared_ptr<const Verifier> verifier_;
  const std::shared_ptr<const void> handshake_ticket_ = std::make_shared<char>();
  std::map<std::string, std::pair<int64_t, int64_t>> files_;  // Each file's mtime and size.
};

// Checks what can be checked without reading files, with Grafana Alloy's texts.
Result<> validate(const TlsServerOptions& options);

}  // namespace alloy::net
