// The settings of gRPC and HTTP servers in otelcol receivers.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/auth.h"
#include "net/grpc/server.h"
#include "net/http/server/http_server.h"
#include "schema/fields.h"

namespace alloy::otelcol {

// A server's authenticator. If unset, all clients are let in; a null handler refuses all.
using ServerAuth = std::optional<AuthHandlerPointer>;

struct ServerKeepaliveParameters {
  Duration max_connection_idle = 0s;
  Duration max_connection_age = 0s;
  Duration max_connection_age_grace = 0s;
  Duration time = 0s;
  Duration timeout = 0s;

  static constexpr auto schema() {
    using T = ServerKeepaliveParameters;
    return fields(
        optional<&T::max_connection_idle>(
            "max_connection_idle",
            "How long a connection may be without a call; 0 means no limit."),
        optional<&T::max_connection_age>("max_connection_age",
                                         "Maximum age of a connection; 0 means no limit."),
        optional<&T::max_connection_age_grace>(
            "max_connection_age_grace", "Additional time for calls in progress after that age."),
        optional<&T::time>("time",
                           "Idle time after which the client is pinged; 0 means two hours."),
        optional<&T::timeout>("timeout", "Timeout for the response to a ping; 0 means 20 s."));
  }
  bool operator==(const ServerKeepaliveParameters&) const = default;
};

struct KeepaliveEnforcement {
  Duration min_time = 0s;
  bool permit_without_stream = false;

  static constexpr auto schema() {
    using T = KeepaliveEnforcement;
    return fields(
        optional<&T::min_time>("min_time",
                               "Minimum time between a client's pings; 0 means five minutes."),
        optional<&T::permit_without_stream>(
            "permit_without_stream", "Whether clients may ping without a call in progress."));
  }
  bool operator==(const KeepaliveEnforcement&) const = default;
};

struct ServerKeepaliveArguments {
  std::optional<ServerKeepaliveParameters> server_parameters;
  std::optional<KeepaliveEnforcement> enforcement_policy;

  static constexpr auto schema() {
    using T = ServerKeepaliveArguments;
    return fields(block<&T::server_parameters>("server_parameters",
                                               "How the server treats idle connections."),
                  block<&T::enforcement_policy>("enforcement_policy",
                                                "What clients may do to keep a connection open."));
  }
  bool operator==(const ServerKeepaliveArguments&) const = default;
};

// Defaults of the endpoint and limits differ by receiver: they are set where the block is used.
struct GrpcServerArguments {
  std::string endpoint = "0.0.0.0:4317";
  std::string transport = "tcp";
  std::optional<TlsServerArguments> tls;
  ByteSize max_recv_msg_size;
  uint32_t max_concurrent_streams = 0;
  ByteSize read_buffer_size = ByteSize::kib(512);
  ByteSize write_buffer_size;
  std::optional<ServerKeepaliveArguments> keepalive;
  ServerAuth auth;
  bool include_metadata = false;

  static constexpr auto schema() {
    using T = GrpcServerArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Address to listen on.").listens(),
        optional<&T::transport>("transport",
                                "tcp, or unix if the endpoint is the path of a socket."),
        block<&T::tls>("tls", "TLS settings of the server."),
        optional<&T::max_recv_msg_size>("max_recv_msg_size",
                                        "Maximum size of a message; 0 means 4 MiB."),
        optional<&T::max_concurrent_streams>(
            "max_concurrent_streams",
            "Maximum number of parallel calls per connection; 0 means no fixed limit."),
        optional<&T::read_buffer_size>("read_buffer_size", "Size of the read buffer."),
        optional<&T::write_buffer_size>("write_buffer_size", "Size of the write buffer."),
        block<&T::keepalive>("keepalive", "Settings for pings and the age of connections."),
        optional<&T::auth>("auth",
                           "How clients authenticate: the handler of an otelcol.auth component.")
            .guard(),
        optional<&T::include_metadata>(
            "include_metadata", "Whether to pass on the metadata of calls to other components."));
  }
  bool operator==(const GrpcServerArguments&) const = default;

  // Returns the server's options, without any gRPC methods yet.
  Result<net::grpc::ServerOptions> options() const;
};

struct CorsArguments {
  std::vector<std::string> allowed_origins;
  std::vector<std::string> allowed_headers;
  std::vector<std::string> exposed_headers;
  int64_t max_age = 0;

  static constexpr auto schema() {
    using T = CorsArguments;
    return fields(
        optional<&T::allowed_origins>(
            "allowed_origins", "Origins of the pages that may send data; * matches any text."),
        optional<&T::allowed_headers>("allowed_headers", "Headers that pages may send."),
        optional<&T::exposed_headers>("exposed_headers", "Response headers that pages may read."),
        optional<&T::max_age>("max_age", "How long browsers remember these rules, in seconds."));
  }
  bool operator==(const CorsArguments&) const = default;
};

struct HttpServerArguments {
  std::string endpoint = "0.0.0.0:4318";
  std::optional<TlsServerArguments> tls;
  std::optional<CorsArguments> cors;
  ServerAuth auth;
  ByteSize max_request_body_size;
  bool include_metadata = false;
  std::vector<std::string> compression_algorithms = {"",       "gzip",    "zstd", "zlib",
                                                     "snappy", "deflate", "lz4"};
  bool keep_alives_enabled = true;
  Duration idle_timeout = 1min;
  Duration read_timeout = 0s;
  Duration write_timeout = 30s;
  Duration read_header_timeout = 1min;
  std::map<std::string, std::string> response_headers = {};

  static constexpr auto schema() {
    using T = HttpServerArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Address to listen on.").listens(),
        block<&T::tls>("tls", "TLS settings of the server."),
        block<&T::cors>("cors", "Rules for pages from other origins."),
        optional<&T::auth>("auth",
                           "How clients authenticate: the handler of an otelcol.auth component.")
            .guard(),
        optional<&T::max_request_body_size>(
            "max_request_body_size", "Maximum size of an uncompressed body; 0 means 20 MiB."),
        optional<&T::include_metadata>(
            "include_metadata", "Whether to pass on the headers of requests to other components."),
        optional<&T::compression_algorithms>(
            "compression_algorithms",
            "Accepted compression formats; an empty name means uncompressed."),
        optional<&T::keep_alives_enabled>("keep_alives_enabled",
                                          "Whether a connection can be used for several requests."),
        optional<&T::idle_timeout>("idle_timeout", "How long a connection may be idle."),
        optional<&T::read_timeout>("read_timeout", "Timeout for receiving a request."),
        optional<&T::write_timeout>("write_timeout", "Timeout for sending a response."),
        optional<&T::read_header_timeout>("read_header_timeout",
                                          "Timeout for receiving the headers of a request."),
        optional<&T::response_headers>("response_headers", "Headers to add to responses.").ours());
  }
  bool operator==(const HttpServerArguments&) const = default;

  Result<net::HttpServerOptions> options() const;
};

}  // namespace alloy::otelcol
