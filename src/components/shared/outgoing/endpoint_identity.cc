#include "components/shared/outgoing/endpoint_identity.h"

#include <tuple>
#include <utility>

#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::outgoing {
namespace {

bool reads_credentials_from_files(const net::HttpClientOptions& client) {
  const auto& [basic, other, oauth2] =
      std::tie(client.basic_auth, client.authorization, client.oauth2);
  return !client.tls.cert_file.empty() ||
         (basic && !(basic->username_file + basic->password_file).empty()) ||
         (other && !other->credentials_file.empty()) ||
         (oauth2 && !(oauth2->client_secret_file + oauth2->tls.cert_file).empty());
}

}  // namespace

EndpointIdentity EndpointIdentity::of(std::string name, std::string url,
                                      const std::map<std::string, std::string>& headers,
                                      const HttpClientArguments& http) {
  DestinationIdentity destination{.name = std::move(name)};
  destination.add_url(url);
  for (const auto& [header, value] : headers) destination.add_header(header, value);
  for (const auto& [header, values] : http.http_headers)
    for (const Secret& value : values) destination.add_header(header, value.value);
  if (const auto& basic = http.basic_auth) {
    destination.add_account(basic->username);
    destination.add_secret(basic->password.value + basic->password_file);
  }
  if (const auto& oauth2 = http.oauth2) {
    destination.add_account(oauth2->client_id);
    add_token_issuer(destination, oauth2->token_url, oauth2->endpoint_params);
    if (oauth2->tls) add_certificate(destination, *oauth2->tls);
  }
  if (const auto& other = http.authorization)
    destination.add_secret(other->credentials.value + other->credentials_file);
  destination.add_secret(http.bearer_token.value + http.bearer_token_file);
  if (const auto& tls = http.tls) {
    destination.add_secret(tls->cert_pem + tls->cert_file);
    add_certificate(destination, *tls);
  }
  add_token_file(destination, http.authorization ? http.authorization->credentials_file
                                                 : http.bearer_token_file);
  return {.destination = std::move(destination),
          .url = std::move(url),
          .has_outside_credentials = reads_credentials_from_files(http.options(""))};
}

}  // namespace alloy::outgoing
