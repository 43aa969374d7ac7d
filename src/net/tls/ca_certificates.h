// The certificates that a verifier trusts: those of a file, or those of the system.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::net {

// A certificate is only parsed when a peer names it as its issuer. Parsing all that a system has
// would take 50 ms and a megabyte.
class CaCertificates {
 public:
  // Takes each certificate of a PEM text. Other blocks and damaged ones are skipped, as in Go.
  explicit CaCertificates(std::string_view pem);
  // Returns the system's CA certificates, which are read only once.
  static std::shared_ptr<const CaCertificates> of_system();

  bool is_empty() const { return by_subject_.empty(); }
  // Returns the certificates (DER) whose subject may be this X509_NAME*. They belong to this
  // object.
  std::vector<std::string_view> find(const void* subject) const;
  std::vector<std::string_view> all() const;

 private:
  void add(std::string_view certificate);

  std::multimap<unsigned long, std::string> by_subject_;  // The key is a hash of the subject.
};

// Returns the certificates (PEM) that the system trusts, from where Go finds them: the first bundle
// of a distribution or SSL_CERT_FILE, and every file in the folders for them or in SSL_CERT_DIR.
std::string system_ca_certificates();

}  // namespace alloy::net
