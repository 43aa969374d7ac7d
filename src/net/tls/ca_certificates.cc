#include "net/tls/ca_certificates.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "base/file.h"
#include "base/mutex.h"
#include "base/text.h"
#include "net/tls/openssl_values.h"

namespace alloy::net {
namespace {

constexpr size_t bundle_bytes_max = 16 << 20;

// Returns the blocks of a PEM text that claim to be certificates. Each ends where the next begins.
std::vector<std::string_view> certificate_blocks(std::string_view pem) {
  constexpr std::string_view begin = "-----BEGIN ";
  std::vector<std::string_view> blocks;
  for (size_t at = pem.find(begin); at != pem.npos;) {
    const size_t next = pem.find(begin, at + begin.size());
    const std::string_view block = pem.substr(at, next - at);
    if (block.substr(0, block.find('\n')).contains(" CERTIFICATE-----")) blocks.push_back(block);
    at = next;
  }
  return blocks;
}

// Returns an empty text if the block is damaged.
std::string decode_block(std::string_view block) {
  const Owned<BIO, BIO_free> bio(BIO_new_mem_buf(block.data(), static_cast<int>(block.size())));
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* data = nullptr;
  long size = 0;
  if (!bio || PEM_read_bio(bio.get(), &name, &header, &data, &size) != 1) return "";
  std::string bytes(reinterpret_cast<const char*>(data), static_cast<size_t>(size));
  OPENSSL_free(name);
  OPENSSL_free(header);
  OPENSSL_free(data);
  return bytes;
}

std::optional<unsigned long> hash_of_name(const X509_NAME* name) {
  int is_hashed = 0;
  const unsigned long hash = X509_NAME_hash_ex(name, nullptr, nullptr, &is_hashed);
  return is_hashed == 1 ? std::optional(hash) : std::nullopt;
}

// Walks to the subject of a certificate (RFC 5280, section 4.1), without parsing its key.
std::optional<unsigned long> hash_of_subject(std::string_view certificate) {
  const auto* at = reinterpret_cast<const unsigned char*>(certificate.data());
  const unsigned char* const end = at + certificate.size();
  long size = 0;
  int tag = 0;
  int tag_class = 0;
  const auto enter = [&] {
    constexpr int failed = 0x80;
    return (ASN1_get_object(&at, &size, &tag, &tag_class, end - at) & failed) == 0;
  };
  // The certificate is a sequence, and so is its signed part.
  for (int depth = 0; depth < 2; ++depth) {
    if (!enter()) return std::nullopt;
  }
  // The serial number, the algorithm, the issuer and the validity follow an optional version.
  for (int fields_left = 4; fields_left > 0; at += size) {
    if (!enter()) return std::nullopt;
    if (tag_class != V_ASN1_CONTEXT_SPECIFIC) --fields_left;
  }
  const Owned<X509_NAME, X509_NAME_free> subject(d2i_X509_NAME(nullptr, &at, end - at));
  return subject ? hash_of_name(subject.get()) : std::nullopt;
}

std::vector<std::string> bundle_paths() {
  if (const char* named = std::getenv("SSL_CERT_FILE"); named != nullptr && *named != '\0')
    return {named};
  return {"/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/cacert.pem",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/cert.pem"};
}

// A link within a folder, such as a name that is a hash, is only another name of a file.
std::set<std::string> paths_in_folders() {
  namespace fs = std::filesystem;
  const char* named = std::getenv("SSL_CERT_DIR");
  const char* folders =
      named != nullptr && *named != '\0' ? named : "/etc/ssl/certs:/etc/pki/tls/certs";
  std::set<std::string> paths;
  for (const std::string_view folder : split(folders, ':')) {
    std::error_code error;
    for (fs::directory_iterator entry(folder, error), end; !error && entry != end;
         entry.increment(error)) {
      std::error_code ignored;
      const fs::path target = fs::read_symlink(entry->path(), ignored);
      const bool is_other_name = !target.empty() && !target.has_parent_path();
      if (!is_other_name && entry->is_regular_file(ignored)) paths.insert(entry->path());
    }
  }
  return paths;
}

}  // namespace

CaCertificates::CaCertificates(std::string_view pem) {
  ERR_set_mark();  // Keep the OpenSSL errors of a handshake that may be in progress.
  for (const std::string_view block : certificate_blocks(pem)) add(decode_block(block));
  ERR_pop_to_mark();
}

void CaCertificates::add(std::string_view certificate) {
  if (const auto hash = hash_of_subject(certificate)) by_subject_.emplace(*hash, certificate);
}

std::shared_ptr<const CaCertificates> CaCertificates::of_system() {
  struct Known {
    Mutex mutex;
    std::shared_ptr<const CaCertificates> certificates GUARDED_BY(mutex);
  };
  static Known known;
  const MutexLock lock(known.mutex);
  // An empty result isn't final, since it may be due to a temporary lack of file descriptors.
  if (!known.certificates || known.certificates->is_empty())
    known.certificates = std::make_shared<CaCertificates>(system_ca_certificates());
  return known.certificates;
}

std::vector<std::string_view> CaCertificates::find(const void* subject) const {
  std::vector<std::string_view> found;
  const auto hash = hash_of_name(static_cast<const X509_NAME*>(subject));
  if (!hash) return found;
  for (auto [at, end] = by_subject_.equal_range(*hash); at != end; ++at)
    found.push_back(at->second);
  return found;
}

std::vector<std::string_view> CaCertificates::all() const {
  std::vector<std::string_view> found;
  found.reserve(by_subject_.size());
  for (const auto& [hash, certificate] : by_subject_) found.push_back(certificate);
  return found;
}

std::string system_ca_certificates() {
  std::string pem;
  std::set<std::string, std::less<>> seen;
  // Distributions keep each certificate both in the bundle and in a file of its own.
  const auto append = [&](const std::string& path) {
    const auto content = alloy::read_file(path, bundle_bytes_max);
    if (!content) return false;
    for (const std::string_view block : certificate_blocks(*content)) {
      if (seen.emplace(trim(block)).second) pem.append(trim(block)).append("\n");
    }
    return true;
  };
  for (const std::string& path : bundle_paths()) {
    if (append(path)) break;
  }
  for (const std::string& path : paths_in_folders()) append(path);
  return pem;
}

}  // namespace alloy::net
