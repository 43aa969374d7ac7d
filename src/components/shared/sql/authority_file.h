// Certificates of authorities as a file for client libraries that verify servers with OpenSSL.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::sql {

// OpenSSL only ends a chain at a self-signed certificate, unless another one is marked as trusted.
// Go trusts every certificate in the file. So this is a file in memory in which all are marked.
class AuthorityFile {
 public:
  static Result<std::unique_ptr<AuthorityFile>> create(std::string_view pem);
  ~AuthorityFile();
  AuthorityFile(const AuthorityFile&) = delete;
  AuthorityFile& operator=(const AuthorityFile&) = delete;

  // It is valid while this object lives.
  const std::string& path() const { return path_; }

 private:
  explicit AuthorityFile(int descriptor);

  const int descriptor_;
  const std::string path_;
};

}  // namespace alloy::sql
