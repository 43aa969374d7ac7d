// Tells the endpoints of a writer apart, across changes of the configuration.
#pragma once

#include <map>
#include <string>

#include "components/shared/http_client_arguments.h"
#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

struct EndpointIdentity {
  // Takes the tenant and the credentials from the URL, the headers and the client's settings.
  static EndpointIdentity of(std::string name, std::string url,
                             const std::map<std::string, std::string>& headers,
                             const HttpClientArguments& http);

  DestinationIdentity destination;
  std::string url;
  size_t copy = 0;  // The number of earlier endpoints with the same name and URL.
  // Credentials come from a file or a cloud, so they may change to those of another account.
  bool has_outside_credentials = false;

  std::string released_key() const { return released_reader_key(destination.name, url, copy); }
};

}  // namespace alloy::outgoing
