#include "components/shared/sql/authority_file.h"

#include <algorithm>
#include <string>

#include "text/base64.h"

namespace alloy::sql {
namespace {

// Marks each certificate in the PEM text as trusted. Other blocks, such as CRLs, are unchanged.
std::string marked_as_trusted(std::string_view pem) {
  constexpr std::string_view begin = "-----BEGIN CERTIFICATE-----";
  constexpr std::string_view end = "-----END CERTIFICATE-----";
  // OpenSSL's X509_CERT_AUX, which follows the certificate: trusted for id-kp-serverAuth.
  constexpr std::string_view trust = "\x30\x0c\x30\x0a\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x01";
  constexpr size_t line_size = 64;
  std::string marked;
  while (true) {
    const size_t from = pem.find(begin);
    const size_t to = pem.find(end, std::min(from, pem.size()));
    if (to == std::string_view::npos || to < from + begin.size()) return marked.append(pem);
    std::string letters(pem.substr(from + begin.size(), to - from - begin.size()));
    std::erase_if(letters, [](char c) { return c <= ' '; });
    marked += pem.substr(0, from);
    pem.remove_prefix(to + end.size());
    auto certificate = decode_base64(letters, Base64Alphabet::standard);
    if (!certificate) continue;
    letters = encode_base64(certificate->append(trust), Base64Alphabet::standard);
    marked += "-----BEGIN TRUSTED CERTIFICATE-----\n";
    for (size_t i = 0; i < letters.size(); i += line_size)
      marked.append(letters, i, line_size) += '\n';
    marked += "-----END TRUSTED CERTIFICATE-----\n";
  }
}

}  // namespace

Result<std::unique_ptr<FileInMemory>> authority_file(std::string_view pem) {
  return FileInMemory::create(marked_as_trusted(pem));
}

}  // namespace alloy::sql
