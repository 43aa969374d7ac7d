// The connection settings of gRPC and HTTP clients in otelcol exporters.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/auth.h"
#include "net/grpc/client.h"
#include "net/http/client/http_client_options.h"
#include "schema/fields.h"
#include "services/identity.h"

namespace alloy::otelcol {

// The name of a compression that OTLP exporters know.
struct CompressionName {
  std::string text = "gzip";
  bool operator==(const CompressionName&) const = default;
};
Result<CompressionName> parse_compression_name(std::string_view text);

}  // namespace alloy::otelcol

namespace alloy {

template <>
struct MemberTraits<otelcol::CompressionName> {
  static constexpr std::string_view name = "string";
  static Result<otelcol::CompressionName> parse(std::string_view text) {
    return otelcol::parse_compression_name(text);
  }
  static std::string format(const otelcol::CompressionName& value) { return value.text; }
};

}  // namespace alloy

namespace alloy::otelcol {

struct ClientKeepaliveArguments {
  Duration ping_wait = 0s;
  Duration ping_response_timeout = 0s;
  bool ping_without_stream = false;

  static constexpr auto schema() {
    using T = ClientKeepaliveArguments;
    return fields(optional<&T::ping_wait>(
                      "ping_wait",
                      "Silence after which the server is pinged. By default, it is pinged after 30 "
                      "seconds during a call, as often as servers allow."),
                  optional<&T::ping_response_timeout>("ping_response_timeout",
                                                      "Timeout for the response to a ping."),
                  optional<&T::ping_without_stream>(
                      "ping_without_stream", "Whether to ping even without a call in progress."));
  }
  bool operator==(const ClientKeepaliveArguments&) const = default;
};

// All settings of a gRPC client except its destination.
struct GrpcClientSettings {
  CompressionName compression;
  std::optional<TlsClientArguments> tls;
  std::optional<ClientKeepaliveArguments> keepalive;
  ByteSize read_buffer_size;
  ByteSize write_buffer_size = ByteSize::kib(512);
  bool wait_for_ready = false;
  std::map<std::string, std::string> headers;
  std::string balancer_name = "round_robin";
  std::string authority;
  std::string user_agent;
  AuthHandlerPointer auth;

  static constexpr auto schema() {
    using T = GrpcClientSettings;
    return fields(
        optional<&T::compression>("compression", "gzip, snappy, zstd or none."),
        block<&T::tls>("tls", "TLS settings of the client."),
        block<&T::keepalive>("keepalive",
                             "Pings that detect whether the server is still available."),
        optional<&T::read_buffer_size>("read_buffer_size", "Size of the read buffer."),
        optional<&T::write_buffer_size>("write_buffer_size", "Size of the write buffer."),
        optional<&T::wait_for_ready>("wait_for_ready",
                                     "Whether calls wait for a connection instead of failing."),
        optional<&T::headers>("headers", "Metadata to send with every call."),
        optional<&T::balancer_name>(
            "balancer_name", "How to choose between several addresses: round_robin or pick_first."),
        optional<&T::authority>("authority",
                                "Name of the server in calls and in its certificate; by default, "
                                "`tls.server_name` or the address."),
        optional<&T::user_agent>("user_agent", "Name of the client in calls; by default, Alloy's.")
            .ours(),
        optional<&T::auth>("auth", "Credentials: the handler of an otelcol.auth component."));
  }
  bool operator==(const GrpcClientSettings&) const = default;

  void identify(outgoing::DestinationIdentity& destination) const;
  Result<net::grpc::ClientOptions> options(std::string_view endpoint,
                                           const Identity& identity) const;
};

struct GrpcClientArguments {
  std::string endpoint;
  GrpcClientSettings settings;

  static constexpr auto schema() {
    using T = GrpcClientArguments;
    return fields(
        required<&T::endpoint>(
            "endpoint",
            "Address of the server as host:port; dns:///, passthrough:/// and unix: also work."),
        inlined<&T::settings>());
  }
  bool operator==(const GrpcClientArguments&) const = default;

  void identify(outgoing::DestinationIdentity& destination) const {
    destination.address = endpoint;
    settings.identify(destination);
  }
};

struct CompressionParameters {
  int64_t level = 0;

  static constexpr auto schema() {
    return fields(required<&CompressionParameters::level>("level", "Compression level."));
  }
  bool operator==(const CompressionParameters&) const = default;
};

struct CookiesArguments {
  bool enabled = false;

  static constexpr auto schema() {
    return fields(optional<&CookiesArguments::enabled>(
        "enabled", "Whether to send the server's cookies back."));
  }
  bool operator==(const CookiesArguments&) const = default;
};

struct HttpClientArguments {
  std::string endpoint;
  std::string proxy_url;
  CompressionName compression;
  std::optional<CompressionParameters> compression_params;
  std::optional<TlsClientArguments> tls;
  ByteSize read_buffer_size;
  ByteSize write_buffer_size = ByteSize::kib(512);
  Duration timeout = 30s;
  std::map<std::string, std::string> headers;
  int64_t max_idle_conns = 100;
  int64_t max_idle_conns_per_host = 0;
  int64_t max_conns_per_host = 0;
  Duration idle_conn_timeout = 90s;
  bool disable_keep_alives = false;
  Duration http2_read_idle_timeout = 0s;
  Duration http2_ping_timeout = 15s;
  bool force_attempt_http2 = true;
  AuthHandlerPointer auth;
  std::optional<CookiesArguments> cookies;

  static constexpr auto schema() {
    using T = HttpClientArguments;
    return fields(
        required<&T::endpoint>("endpoint", "URL of the server.").hidden(Secrecy::url),
        optional<&T::proxy_url>("proxy_url",
                                "URL of the proxy; by default, the proxy in the environment.")
            .hidden(Secrecy::url),
        optional<&T::compression>("compression", "gzip, zstd, snappy, zlib, deflate or none."),
        block<&T::compression_params>("compression_params", "Settings of the compression."),
        block<&T::tls>("tls", "TLS settings of the client."),
        optional<&T::read_buffer_size>("read_buffer_size", "Size of the read buffer.")
            .ignored("Buffers grow as needed."),
        optional<&T::write_buffer_size>("write_buffer_size", "Size of the write buffer.")
            .ignored("Buffers grow as needed."),
        optional<&T::timeout>("timeout", "Timeout for a request; 0 means none."),
        optional<&T::headers>("headers", "Headers to send with every request."),
        optional<&T::max_idle_conns>("max_idle_conns", "Maximum number of idle connections.")
            .ignored("There are never more connections than parallel requests."),
        optional<&T::max_idle_conns_per_host>("max_idle_conns_per_host",
                                              "Maximum number of idle connections to one server.")
            .ignored("There are never more connections than parallel requests."),
        optional<&T::max_conns_per_host>("max_conns_per_host",
                                         "Maximum number of connections to one server.")
            .ignored("The queue's num_consumers limits the number of parallel requests."),
        optional<&T::idle_conn_timeout>(
            "idle_conn_timeout",
            "Time after which an idle connection isn't used again; 0 means a day."),
        optional<&T::disable_keep_alives>("disable_keep_alives",
                                          "Whether to open a new connection for each request."),
        optional<&T::http2_read_idle_timeout>("http2_read_idle_timeout",
                                              "Silence after which an HTTP/2 connection with "
                                              "requests is pinged; 0 means 30 seconds."),
        optional<&T::http2_ping_timeout>(
            "http2_ping_timeout",
            "Timeout for the response to a ping, after which the connection is closed."),
        optional<&T::force_attempt_http2>("force_attempt_http2",
                                          "Whether to use HTTP/2 if TLS offers it."),
        optional<&T::auth>("auth", "Credentials: the handler of an otelcol.auth component."),
        block<&T::cookies>("cookies", "Settings for cookies."));
  }
  bool operator==(const HttpClientArguments&) const = default;

  void identify(outgoing::DestinationIdentity& destination) const;
  Result<net::HttpClientOptions> options(const Identity& identity) const;
  // Returns the name for Content-Encoding, or an empty text for none. Fails for an unknown
  // compression.
  Result<std::string> content_encoding() const;
};

// The machine's architecture as Go calls it: "amd64".
std::string go_architecture();

// "Alloy/v1.18.0 (linux/amd64)", as OTLP clients of Grafana Alloy call themselves.
std::string otlp_user_agent(const Identity& identity);

}  // namespace alloy::otelcol
