// Certificates of authorities as a file for client libraries that verify servers with OpenSSL.
#pragma once

#include <memory>
#include <string_view>

#include "base/linux/file_in_memory.h"

namespace alloy::sql {

// OpenSSL only ends a chain at a self-signed certificate, unless another one is marked as trusted.
// Go trusts every certificate in the file. So this is a file in memory in which all are marked.
Result<std::unique_ptr<FileInMemory>> authority_file(std::string_view pem);

}  // namespace alloy::sql
