#include "net/tls/verifier.h"

#include <algorithm>
#include <span>
#include <vector>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "net/tls/certificate_names.h"
#include "net/tls/openssl_values.h"

namespace alloy::net {
namespace {

// A peer that sends many certificates with the same name can't make the search longer than this.
constexpr int signature_checks_max = 100;
// RSA keys of 1,024 bits have this strength; signatures with SHA-1 or MD5 have less.
constexpr int security_bits_min = 80;

// The peer's own certificate comes first, and a trusted one last.
using CertificateChain = std::span<X509* const>;

// The requirements that a certificate chain is verified against.
struct Claim {
  Verifier::Peer peer;
  NameMatch name;  // A client's certificate needs no matching name.
};

// Checks the rules that apply to every certificate, whatever its position in the chain.
int check_certificate(X509* certificate, Verifier::Peer peer) {
  const uint32_t flags = X509_get_extension_flags(certificate);
  if ((flags & EXFLAG_INVALID) != 0) return X509_V_ERR_INVALID_EXTENSION;
  if ((flags & EXFLAG_CRITICAL) != 0) return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
  if (X509_cmp_current_time(X509_get0_notBefore(certificate)) >= 0)
    return X509_V_ERR_CERT_NOT_YET_VALID;
  if (X509_cmp_current_time(X509_get0_notAfter(certificate)) <= 0)
    return X509_V_ERR_CERT_HAS_EXPIRED;
  const EVP_PKEY* key = X509_get0_pubkey(certificate);
  if (key == nullptr || EVP_PKEY_get_security_bits(key) < security_bits_min)
    return X509_V_ERR_EE_KEY_TOO_SMALL;
  // A certificate that lists no usages has them all.
  const uint32_t usage = peer == Verifier::Peer::server ? XKU_SSL_SERVER : XKU_SSL_CLIENT;
  if ((X509_get_extended_key_usage(certificate) & (usage | XKU_ANYEKU)) == 0)
    return X509_V_ERR_INVALID_PURPOSE;
  return X509_V_OK;
}

int check_name_constraints(X509* issuer, CertificateChain below, NameMatch name) {
  const Owned<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free> constraints(static_cast<NAME_CONSTRAINTS*>(
      X509_get_ext_d2i(issuer, NID_name_constraints, nullptr, nullptr)));
  if (!constraints) return X509_V_OK;
  for (X509* certificate : below) {
    const int verdict = NAME_CONSTRAINTS_check(certificate, constraints.get());
    if (verdict != X509_V_OK) return verdict;
  }
  // The constraints are about listed names, so a common name would get past them.
  return name == NameMatch::subject ? X509_V_ERR_PERMITTED_VIOLATION : X509_V_OK;
}

// Checks that the certificate at index `at` may be the issuer of those before it in the chain.
int check_issuer(CertificateChain chain, size_t at, NameMatch name) {
  X509* const issuer = chain[at];
  // Only a trusted certificate may be so old that it has no basic constraints.
  const int authority = X509_check_ca(issuer);
  if (at + 1 == chain.size() ? authority == 0 : authority != 1) return X509_V_ERR_INVALID_CA;
  const auto counts = [](X509* each) { return (X509_get_extension_flags(each) & EXFLAG_SI) == 0; };
  const long length_max = X509_get_pathlen(issuer);
  if (length_max >= 0 && std::ranges::count_if(chain.subspan(1, at - 1), counts) > length_max)
    return X509_V_ERR_PATH_LENGTH_EXCEEDED;
  int bits = 0;
  X509_get_signature_info(chain[at - 1], nullptr, nullptr, &bits, nullptr);
  if (bits < security_bits_min) return X509_V_ERR_CA_MD_TOO_WEAK;
  return check_name_constraints(issuer, chain.first(at), name);
}

// Checks a chain whose signatures have already been verified.
int check_chain(CertificateChain chain, Claim claim) {
  for (size_t at = 0; at < chain.size(); ++at) {
    int verdict = check_certificate(chain[at], claim.peer);
    if (verdict == X509_V_OK && at > 0) verdict = check_issuer(chain, at, claim.name);
    if (verdict != X509_V_OK) return verdict;
  }
  return X509_V_OK;
}

// Tries all ways from a peer's certificate to a trusted one, until one is valid.
class ChainSearch {
 public:
  ChainSearch(const Verifier::Options& options, NameMatch name, X509* own, STACK_OF(X509) * sent)
      : claim_{options.peer, name}, sent_(sent), chain_{own} {
    if (options.ca_certificates) ca_certificates_.push_back(options.ca_certificates);
    if (options.trusts_system) ca_certificates_.push_back(CaCertificates::of_system());
  }

  int run() {
    X509* const own = chain_.front();
    const auto is_own = [own](X509* trusted) { return X509_cmp(trusted, own) == 0; };
    if (std::ranges::any_of(find_trusted(X509_get_subject_name(own)), is_own))
      return check_chain(chain_, claim_);
    return extend() ? X509_V_OK : verdict_;
  }
  CertificateChain chain() const { return chain_; }

 private:
  std::vector<X509*> find_trusted(const X509_NAME* subject) {
    std::vector<X509*> found;
    for (const auto& ca_certificates : ca_certificates_) {
      for (const std::string_view der : ca_certificates->find(subject)) {
        const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
        Owned<X509, X509_free> parsed(d2i_X509_AUX(nullptr, &bytes, static_cast<long>(der.size())));
        // OpenSSL's own format can mark a certificate as distrusted.
        if (!parsed || X509_get0_reject_objects(parsed.get()) != nullptr) continue;
        found.push_back(parsed_.emplace_back(std::move(parsed)).get());
      }
    }
    return found;
  }

  bool has_signed_last(X509* issuer) {
    X509* const last = chain_.back();
    const auto is_issuer = [issuer](X509* each) { return X509_cmp(each, issuer) == 0; };
    if (X509_NAME_cmp(X509_get_subject_name(issuer), X509_get_issuer_name(last)) != 0 ||
        std::ranges::any_of(chain_, is_issuer) || ++signature_checks_ > signature_checks_max)
      return false;
    EVP_PKEY* const key = X509_get0_pubkey(issuer);
    return key != nullptr && X509_verify(last, key) == 1;
  }

  // Searches for a valid chain, and leaves it in `chain_` if there is one.
  bool extend() {
    for (X509* issuer : find_trusted(X509_get_issuer_name(chain_.back()))) {
      if (!has_signed_last(issuer)) continue;
      chain_.push_back(issuer);
      verdict_ = check_chain(chain_, claim_);
      if (verdict_ == X509_V_OK) return true;
      chain_.pop_back();
    }
    for (int i = 0; i < sk_X509_num(sent_); ++i) {
      X509* const issuer = sk_X509_value(sent_, i);
      if (!has_signed_last(issuer)) continue;
      chain_.push_back(issuer);
      if (extend()) return true;
      chain_.pop_back();
    }
    return false;
  }

  const Claim claim_;
  STACK_OF(X509) * const sent_;
  std::vector<std::shared_ptr<const CaCertificates>> ca_certificates_;
  std::vector<Owned<X509, X509_free>> parsed_;
  std::vector<X509*> chain_;
  int signature_checks_ = 0;
  int verdict_ = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
};

// Stores the chain, so that SSL_get0_verified_chain() returns it later.
void keep_chain(X509_STORE_CTX* store, CertificateChain chain) {
  STACK_OF(X509)* const kept = sk_X509_new_null();
  if (kept == nullptr) return;
  for (X509* certificate : chain) X509_add_cert(kept, certificate, X509_ADD_FLAG_UP_REF);
  X509_STORE_CTX_set0_verified_chain(store, kept);
}

int judge_peer(X509_STORE_CTX* store, const Verifier::Options& options) {
  X509* const own = X509_STORE_CTX_get0_cert(store);
  NameMatch name = NameMatch::none;
  if (options.peer == Verifier::Peer::server) {
    const char* host = X509_VERIFY_PARAM_get0_host(X509_STORE_CTX_get0_param(store), 0);
    if (host != nullptr) name = match_host(own, host);
    if (name == NameMatch::none) return X509_V_ERR_HOSTNAME_MISMATCH;
  }
  ChainSearch search(options, name, own, X509_STORE_CTX_get0_untrusted(store));
  const int verdict = search.run();
  if (verdict == X509_V_OK) keep_chain(store, search.chain());
  return verdict;
}

std::string_view verdict_reason(long verdict) {
  switch (verdict) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "certificate has expired or is not yet valid";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
      return "certificate signed by unknown authority";
    case X509_V_ERR_INVALID_PURPOSE:
      return "certificate specifies an incompatible key usage";
    case X509_V_ERR_INVALID_CA:
      return "certificate is not authorized to sign other certificates";
    case X509_V_ERR_EE_KEY_TOO_SMALL:
      return "a key in the chain is too weak";
    case X509_V_ERR_CA_MD_TOO_WEAK:
      return "cannot verify signature: insecure algorithm";
    default:
      return X509_verify_cert_error_string(verdict);
  }
}

}  // namespace

struct VerifierCallback {
  static int verify(X509_STORE_CTX* store, void* verifier) {
    const Verifier::Options& options = static_cast<const Verifier*>(verifier)->options_;
    ERR_set_mark();  // A signature that doesn't fit leaves errors, though the next one may fit.
    const int verdict = judge_peer(store, options);
    ERR_pop_to_mark();
    X509_STORE_CTX_set_error(store, verdict);
    return verdict == X509_V_OK || options.only_reports ? 1 : 0;
  }
};

void Verifier::install(void* context) const {
  SSL_CTX_set_cert_verify_callback(static_cast<SSL_CTX*>(context), VerifierCallback::verify,
                                   const_cast<Verifier*>(this));
}

bool expect_name(void* parameters, std::string_view name) {
  // OpenSSL only passes the name on to our verifier, so it may also be an IP address.
  return !name.empty() && X509_VERIFY_PARAM_set1_host(static_cast<X509_VERIFY_PARAM*>(parameters),
                                                      name.data(), name.size()) == 1;
}

std::string verdict_text(long verdict, std::string_view name) {
  constexpr std::string_view prefix = "tls: failed to verify certificate: x509: ";
  if (verdict == X509_V_ERR_HOSTNAME_MISMATCH)
    return fmt::format("{}certificate is not valid for {}", prefix, name);
  return fmt::format("{}{}", prefix, verdict_reason(verdict));
}

}  // namespace alloy::net
