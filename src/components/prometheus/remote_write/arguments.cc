#include "components/prometheus/remote_write/arguments.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/outgoing/storage/destination.h"
#include "components/shared/tenant_name.h"
#include "net/tls/tls_names.h"

namespace alloy::prometheus::remote_write {

namespace {

std::unexpected<Error> invalid(std::string_view message) {
  return fail(std::string(message), ErrorKind::invalid);
}

// An id of Azure Active Directory: a UUID, also without its hyphens.
Result<> check_id(std::string_view id, std::string_view of, std::string_view name) {
  if (id.empty())
    return invalid(fmt::format("must provide an Azure {} {} in the Azure AD config", of, name));
  const auto digits = std::ranges::count_if(
      id, [](char c) { return std::string_view("0123456789abcdefABCDEF").contains(c); });
  const auto hyphens = std::ranges::count(id, '-');
  const bool has_hyphens_in_place = id.size() == 36 && hyphens == 4 && id[8] == '-' &&
                                    id[13] == '-' && id[18] == '-' && id[23] == '-';
  if (digits != 32 || !(has_hyphens_in_place || id.size() == 32))
    return invalid(fmt::format("the provided Azure {} {} is invalid", of, name));
  return {};
}

Result<> check_secret(std::string_view text, std::string_view name) {
  if (!text.empty()) return {};
  return invalid(fmt::format("must provide an Azure OAuth {} in the Azure AD config", name));
}

bool is_scope(std::string_view scope) {
  return std::ranges::all_of(scope, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("_ \t\n\r\f:/.-").contains(c);
  });
}

}  // namespace

Result<> SigV4Arguments::validate() const {
  if (access_key.empty() != secret_key.value.empty()) {
    return invalid(
        "must provide an AWS SigV4 access key and secret key if credentials are specified in the "
        "SigV4 config");
  }
  if (!external_id.empty() && role_arn.empty())
    return invalid("external_id can only be used with role_arn");
  if (!sts_region.empty() && region.empty())
    return invalid("sts_region can only be used with region");
  return {};
}

Result<> AzureAdArguments::validate() const {
  if (cloud != "AzurePublic" && cloud != "AzureChina" && cloud != "AzureGovernment")
    return invalid("must provide a cloud in the Azure AD config");
  const int ways = int{managed_identity.has_value()} + int{workload_identity.has_value()} +
                   int{oauth.has_value()} + int{sdk.has_value()};
  if (ways == 0) {
    return fail(
        "must provide an Azure Managed Identity, Azure Workload Identity, Azure OAuth or "
        "Azure SDK in the Azure AD config",
        ErrorKind::invalid);
  }
  if (ways > 1)
    return invalid("cannot provide multiple authentication methods in the Azure AD config");
  if (managed_identity) TRY(check_id(managed_identity->client_id, "Managed Identity", "client_id"));
  if (workload_identity) {
    if (workload_identity->tenant_id.empty() && !workload_identity->client_id.empty())
      return invalid("must provide an Azure Workload Identity tenant_id in the Azure AD config");
    TRY(check_id(workload_identity->client_id, "Workload Identity", "client_id"));
    TRY(check_id(workload_identity->tenant_id, "Workload Identity", "tenant_id"));
  }
  if (oauth) {
    TRY(check_secret(oauth->client_secret.value, "client_secret"));
    TRY(check_secret(oauth->tenant_id, "tenant_id"));
    TRY(check_id(oauth->client_id, "OAuth", "client_id"));
  }
  if (!is_scope(scope)) return invalid("the provided scope contains invalid characters");
  return {};
}

Result<> TenantArguments::validate() const {
  if (label.empty()) return fail("label must not be empty", ErrorKind::invalid);
  if (!is_valid_tenant(fallback)) {
    return fail(fmt::format("default {} is not a valid tenant", quote(fallback)),
                ErrorKind::invalid);
  }
  const auto is_name_part = [](char c) { return c > ' ' && c < 127 && c != ':'; };
  if (header.empty() || !std::ranges::all_of(header, is_name_part)) {
    return fail(fmt::format("header {} is not the name of a header", quote(header)),
                ErrorKind::invalid);
  }
  return {};
}

Result<> CollectorRules::validate() const {
  TRY(net::cipher_list(cipher_suites));
  TRY(net::curve_list(curve_preferences));
  for (const std::string& name : cipher_suites)
    if (net::is_weak_cipher(name) && !include_insecure_cipher_suites)
      return invalid("invalid TLS cipher suite: " + quote(name));
  // If a header file named the tenant, a change would send one tenant's backlog to another.
  for (const auto& [header, path] : header_files) {
    outgoing::DestinationIdentity named;
    named.add_header(header, path);
    if (!named.tenant.empty())
      return invalid(
          fmt::format("the header {} names a tenant, so it can't follow a file", header));
  }
  return {};
}

Result<> EndpointArguments::validate() {
  const bool has_http_auth = http.basic_auth || http.oauth2 || http.authorization ||
                             !http.bearer_token.empty() || !http.bearer_token_file.empty();
  if (int{sigv4.has_value()} + int{azuread.has_value()} + int{google_iam.has_value()} +
          int{has_http_auth} >
      1) {
    return fail(
        "at most one of sigv4, azuread, google_iam, basic_auth, oauth2, bearer_token & "
        "bearer_token_file must be configured",
        ErrorKind::invalid);
  }
  if (protobuf_message != protocol_1 && protobuf_message != protocol_2) {
    return fail(
        fmt::format("invalid protobuf_message {} for endpoint {}: unknown type for remote "
                    "write protobuf message {}, supported: {}, {}",
                    quote(protobuf_message), quote(name), protobuf_message, protocol_1, protocol_2),
        ErrorKind::invalid);
  }
  return http.validate();
}

Result<> WalArguments::validate() const {
  if (truncate_frequency <= 0s) {
    return fail("truncate_frequency must not be 0", ErrorKind::invalid);
  }
  if (max_keepalive_time.value_or(max_keepalive_time_default) <= min_keepalive_time) {
    return fail("min_keepalive_time must be smaller than max_keepalive_time", ErrorKind::invalid);
  }
  return {};
}

}  // namespace alloy::prometheus::remote_write
