#include "net/tls/tls_peer_context.h"

#include "net/tls/tls_client_context.h"

namespace alloy::net {

Result<std::shared_ptr<const TlsPeerContext>> TlsPeerContext::create(
    const TlsPeerOptions& options) {
  const std::string what = "failed to load TLS config from file: ";
  const auto ca = read_file(options.ca_path);
  if (!ca) return fail(what + "failed to read TLS CA file: " + ca.error().message());
  if (CaCertificates(*ca).is_empty())
    return fail(what + "failed to append CA from PEM with path " + options.ca_path);
  const auto bad_pair = [&what](const std::string& why) {
    return fail(what + "failed to load X509 key pair: " + why);
  };
  const auto cert = read_file(options.cert_path);
  if (!cert) return bad_pair(cert.error().message());
  if (cert->empty()) return bad_pair("tls: failed to find any PEM data in certificate input");
  const auto key = read_file(options.key_path);
  if (!key) return bad_pair(key.error().message());
  const auto client = TlsClientContext::create({.cert_file = options.cert_path,
                                                .key_file = options.key_path,
                                                .server_name = options.server_name},
                                               {.ca = *ca, .cert = *cert, .key = *key});
  if (!client) return bad_pair(client.error().message());
  return std::make_shared<const TlsPeerContext>(TlsPeerContext{*client});
}

}  // namespace alloy::net
