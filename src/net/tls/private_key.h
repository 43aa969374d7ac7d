// Private keys in files, which may be locked by a password.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net {

struct PrivateKey {
  std::string pem;          // The key, not encrypted.
  std::string fingerprint;  // SHA-256 of the public half, as bytes.
};

Result<PrivateKey> read_private_key(std::string_view pem, const std::string& password);

}  // namespace alloy::net
