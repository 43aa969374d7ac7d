// TLS for the connections between programs of our kind (http2_peer.h): both sides show a
// certificate.
#pragma once

#include <memory>
#include <string>

#include "base/error.h"

namespace alloy::net {

class TlsClientContext;

struct TlsPeerOptions {
  std::string ca_path;
  std::string cert_path;
  std::string key_path;
  std::string server_name;  // The name to verify instead of the dialled address.
};

struct TlsPeerContext {
  // Reads the files, once.
  static Result<std::shared_ptr<const TlsPeerContext>> create(const TlsPeerOptions& options);

  std::shared_ptr<const TlsClientContext> client;
};

}  // namespace alloy::net
