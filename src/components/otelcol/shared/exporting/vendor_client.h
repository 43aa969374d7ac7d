// The common part of exporters for vendors' HTTP APIs: their `client` block, and the interpretation
// of responses.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/shared/outgoing/storage/destination.h"
#include "net/http/client/http_client.h"
#include "schema/fields.h"
#include "services/identity.h"
#include "signals/delivery.h"

namespace alloy::otelcol {

struct VendorClientArguments {
  int64_t read_buffer_size = 0;
  int64_t write_buffer_size = 0;
  Duration timeout = 15s;
  int64_t max_idle_conns = 100;
  int64_t max_idle_conns_per_host = 0;
  int64_t max_conns_per_host = 0;
  Duration idle_conn_timeout = 90s;
  bool disable_keep_alives = false;
  bool insecure_skip_verify = false;
  std::string proxy_url = {};
  std::map<std::string, Secret> headers = {};
  std::optional<TlsClientArguments> tls = {};

  static constexpr auto schema() {
    using T = VendorClientArguments;
    return fields(
        optional<&T::read_buffer_size>("read_buffer_size", "Size of the buffer for reading.")
            .ignored("Buffers grow as needed."),
        optional<&T::write_buffer_size>("write_buffer_size", "Size of the buffer for writing.")
            .ignored("Buffers grow as needed."),
        optional<&T::timeout>("timeout", "Timeout for a request; 0 means none."),
        optional<&T::max_idle_conns>("max_idle_conns", "Maximum number of idle connections.")
            .ignored("There are few idle connections."),
        optional<&T::max_idle_conns_per_host>("max_idle_conns_per_host",
                                              "Maximum number of idle connections per host.")
            .ignored("There are few idle connections."),
        optional<&T::max_conns_per_host>("max_conns_per_host",
                                         "Maximum number of connections per host.")
            .ignored("The queue's num_consumers limits the number of parallel requests."),
        optional<&T::idle_conn_timeout>("idle_conn_timeout",
                                        "Time after which an idle connection is closed.")
            .ignored("Idle connections are closed automatically."),
        optional<&T::disable_keep_alives>("disable_keep_alives",
                                          "Whether to open a new connection for each request."),
        optional<&T::insecure_skip_verify>("insecure_skip_verify",
                                           "Whether to accept any certificate of the server."),
        optional<&T::proxy_url>("proxy_url",
                                "URL of the proxy; by default, the proxy in the environment.")
            .hidden(Secrecy::url)
            .ours(),
        optional<&T::headers>("headers", "Headers to send with every request.").ours(),
        block<&T::tls>("tls", "TLS settings of the client.").ours());
  }
  bool operator==(const VendorClientArguments&) const = default;

  Result<net::HttpClientOptions> options(std::string user_agent) const;
  void identify(outgoing::DestinationIdentity& destination) const;
};

// Returns a temporary refusal for a request that got no response.
Refusal refusal_of(const Error& error);
// Returns nothing if the vendor has taken the request. A refusal is permanent for these statuses
// only, and has the pause that the server asks for.
std::optional<Refusal> judge_vendor_answer(const Result<net::Response>& response,
                                           std::span<const int> permanent, WallTime now);

}  // namespace alloy::otelcol
