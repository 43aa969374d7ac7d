// The further owners of a destination: whatever chooses the recipient beside its tenant and
// account. Examples are the realm of its tokens, the subject of its client certificate, a tenant
// that a stage sets, and the other levels of a `failover`.
//
// A destination stays the same if owners are only added or only removed. So a name that was stored
// with fewer of them still matches, and so does one that is made while a certificate is missing.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

// Adds a tenant or account, which stays the same while any of its names does. Stores only digests.
void add_owner(DestinationIdentity& destination, std::initializer_list<std::string_view> names);
// Adds a tenant that a stage assigns. Unlike other account names, it is shown in messages.
void add_stage_tenant(DestinationIdentity& destination, std::string_view tenant);
std::string describe_stage_tenants(const Owners& owners);
// Returns NAME for /realms/NAME (Keycloak), /tenants/NAME and /NAME/oauth2 (Entra ID), or nothing.
std::string_view realm_in(std::string_view token_url);
// A client id only names an account within a realm. As with a backend, the rest of the URL may be
// corrected or move.
void add_token_issuer(DestinationIdentity& destination, std::string_view url,
                      const auto& parameters) {
  DestinationIdentity issuer;
  issuer.add_url(url);
  for (const auto& [name, value] : parameters) issuer.add_header(name, value);
  add_owner(destination, {realm_in(issuer.address)});
  add_owner(destination, {issuer.tenant});
}

// A certificate with another subject belongs to another account. But a renewal may change a serial
// number or pod name in the subject, so a file with the same path keeps its account.
struct ClientCertificate {
  std::string pem;
  std::string path;
};
void add_subject(DestinationIdentity& destination, ClientCertificate certificate);
void add_certificate(DestinationIdentity& destination, const auto& tls) {
  add_subject(destination, {.pem = tls.cert_pem, .path = tls.cert_file});
}

OutputIdentity without_owners(OutputIdentity destinations);
bool replaces_owner(const Owners& former, const Owners& next);

}  // namespace alloy::outgoing
