// A certificate with its private key, as clients of clouds keep them in one file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::net {

struct KeyPair {
  std::string key_pem;
  std::vector<std::string> certificates;  // In DER. The key's own certificate is first.
};

// Reads PEM or PKCS #12. The password may be empty.
Result<KeyPair> read_key_pair(std::string_view file, const std::string& password);

}  // namespace alloy::net
