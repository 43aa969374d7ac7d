// Decides whether a peer's certificate is trusted, by the rules of Go's crypto/x509. All clients
// and servers use it in place of OpenSSL's own verification, and so does libcurl.
//
// Unlike OpenSSL, it trusts each given certificate, whether that is a root or not; it tries every
// issuer of the right name; and it takes RSA keys from 1,024 bits, whatever the key usage of the
// peer's own certificate says.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "net/tls/ca_certificates.h"

namespace alloy::net {

class Verifier {
 public:
  enum class Peer : unsigned char { server, client };
  struct Options {
    Peer peer = Peer::server;
    std::shared_ptr<const CaCertificates> ca_certificates;  // May be null.
    bool trusts_system = false;
    // The handshake goes on after a bad verdict, which SSL_get_verify_result() still tells.
    bool only_reports = false;
  };
  explicit Verifier(Options options) : options_(std::move(options)) {}
  Verifier(const Verifier&) = delete;
  Verifier& operator=(const Verifier&) = delete;

  // Makes an SSL_CTX* use this object, which must outlive its connections. A server's certificate
  // has to be for the name that expect_name() has set.
  void install(void* context) const;

 private:
  friend struct VerifierCallback;
  const Options options_;
};

// Sets the host name or IP address of a server in the X509_VERIFY_PARAM* of a connection or
// context. Returns false if it can't be the name of one.
bool expect_name(void* parameters, std::string_view name);

// Describes one of OpenSSL's X509_V_ERR_* in Go's words. `name` is the one that was expected.
std::string verdict_text(long verdict, std::string_view name);

}  // namespace alloy::net
