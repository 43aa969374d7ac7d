#include "net/tls/certificate_names.h"

#include <algorithm>
#include <vector>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "net/address.h"
#include "net/http/http_message.h"
#include "net/tls/openssl_values.h"

namespace alloy::net {
namespace {

// `type` is GEN_DNS or GEN_IPADD.
std::vector<std::string> alternative_names(X509* certificate, int type) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> found;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int its_type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &its_type);
    if (its_type != type) continue;
    const auto* text = static_cast<const ASN1_STRING*>(value);
    found.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
                       static_cast<size_t>(ASN1_STRING_length(text)));
  }
  return found;
}

std::string common_name(X509* certificate) {
  char name[256];
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                             name, sizeof name);
  return {name, static_cast<size_t>(std::max(size, 0))};
}

bool is_name_match(std::string_view pattern, std::string_view host) {
  if (host.empty()) return false;
  if (equals_ignoring_case(pattern, host)) return true;
  if (host.ends_with('.')) host.remove_suffix(1);
  if (!pattern.starts_with("*.")) return !host.empty() && equals_ignoring_case(pattern, host);
  const size_t dot = host.find('.');
  return dot != 0 && dot != host.npos && equals_ignoring_case(pattern.substr(1), host.substr(dot));
}

}  // namespace

NameMatch match_host(X509* certificate, const std::string& host) {
  const auto only_if = [](bool is_match, NameMatch how) {
    return is_match ? how : NameMatch::none;
  };
  const std::vector<std::string> names = alternative_names(certificate, GEN_DNS);
  if (is_ip_address(host)) {
    const std::string address = host.substr(0, host.find('%'));
    if (!names.empty() || !alternative_names(certificate, GEN_IPADD).empty())
      return only_if(X509_check_ip_asc(certificate, address.c_str(), 0) == 1, NameMatch::listed);
    return only_if(common_name(certificate) == address, NameMatch::subject);
  }
  const auto is_host = [&host](const std::string& name) { return is_name_match(name, host); };
  if (names.empty()) return only_if(is_host(common_name(certificate)), NameMatch::subject);
  return only_if(std::ranges::any_of(names, is_host), NameMatch::listed);
}

bool is_certificate_for(std::string_view certificate, const std::string& host) {
  ERR_set_mark();  // The caller may be in the middle of a handshake.
  const auto* bytes = reinterpret_cast<const unsigned char*>(certificate.data());
  const Owned<X509, X509_free> parsed(
      d2i_X509(nullptr, &bytes, static_cast<long>(certificate.size())));
  const bool is_match = parsed && match_host(parsed.get(), host) != NameMatch::none;
  ERR_pop_to_mark();
  return is_match;
}

std::string certificate_subject(std::string_view pem) {
  if (pem.empty()) return {};
  const Owned<BIO, BIO_free> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  char no_password[] = "";
  const Owned<X509, X509_free> first(PEM_read_bio_X509(text.get(), nullptr, nullptr, no_password));
  char subject[4096] = "";
  if (first) X509_NAME_oneline(X509_get_subject_name(first.get()), subject, sizeof subject);
  ERR_clear_error();
  return subject;
}

}  // namespace alloy::net
