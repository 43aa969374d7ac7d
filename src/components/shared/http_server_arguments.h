// The arguments of a component's own HTTP server. Receiving components inline them into their
// arguments.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "net/http/server/http_server.h"
#include "schema/fields.h"

namespace alloy {

struct HttpServerTlsArguments {
  std::string cert_pem;
  Secret key_pem;
  std::string cert_file;
  std::string key_file;
  std::optional<std::string> client_auth_type;
  std::optional<std::string> client_ca_file;
  std::optional<std::string> client_ca;
  std::string cipher_suites;
  std::string min_version;

  static constexpr auto schema() {
    using T = HttpServerTlsArguments;
    return fields(
        optional<&T::cert_pem>("cert_pem", "Certificate of the server (PEM)."),
        optional<&T::key_pem>("key_pem", "Private key (PEM) of the certificate."),
        optional<&T::cert_file>("cert_file", "Path of the certificate file."),
        optional<&T::key_file>("key_file", "Path of the private key file."),
        optional<&T::client_auth_type>(
            "client_auth_type",
            "Which certificates clients must present: NoClientCert, RequestClientCert, "
            "RequireAnyClientCert, VerifyClientCertIfGiven or RequireAndVerifyClientCert.")
            .guard(),
        optional<&T::client_ca_file>(
            "client_ca_file",
            "Path of a file with certificate authorities for client certificates.")
            .guard(),
        optional<&T::client_ca>("client_ca",
                                "Certificate authorities (PEM) for client certificates.")
            .guard(),
        optional<&T::cipher_suites>("cipher_suites", "Cipher suites, separated by commas."),
        optional<&T::min_version>("min_version",
                                  "Minimum TLS version: VersionTLS10 to VersionTLS13."));
  }
  bool operator==(const HttpServerTlsArguments&) const = default;
};

// show_defaults() fills in the optional fields, because the API shows them even if they are unset.
struct Http2ServerArguments {
  static constexpr uint32_t streams_default = 100;
  static constexpr uint32_t table_size_default = 4096;
  static constexpr Duration ping_timeout_default = 15s;

  bool enabled = false;
  int64_t max_handlers = 0;
  std::optional<uint32_t> max_concurrent_streams;
  std::optional<uint32_t> max_decoder_header_table_size;
  std::optional<uint32_t> max_encoder_header_table_size;
  uint32_t max_read_frame_size = 0;
  bool permit_prohibited_ciphers = false;
  Duration idle_timeout = 0s;
  Duration read_idle_timeout = 0s;
  std::optional<Duration> ping_timeout;
  Duration write_byte_timeout = 0s;
  int32_t max_upload_buffer_per_connection = 0;
  int32_t max_upload_buffer_per_stream = 0;

  static constexpr auto schema() {
    using T = Http2ServerArguments;
    return fields(
        optional<&T::enabled>(
            "enabled", "Whether the settings in this block apply. HTTP/2 is always accepted."),
        optional<&T::max_handlers>("max_handlers", "Maximum number of requests in progress.")
            .ignored("Only `conn_limit` and `max_concurrent_streams` limit their number."),
        optional<&T::max_concurrent_streams>(
            "max_concurrent_streams",
            "Maximum number of parallel requests per connection; 100 by default."),
        optional<&T::max_decoder_header_table_size>("max_decoder_header_table_size",
                                                    "Size of the table of received headers.")
            .ignored("The table always has 4 KiB."),
        optional<&T::max_encoder_header_table_size>("max_encoder_header_table_size",
                                                    "Size of the table of sent headers.")
            .ignored("The table always has 4 KiB."),
        optional<&T::max_read_frame_size>("max_read_frame_size",
                                          "Maximum size of a received frame.")
            .ignored("The server chooses the size of frames."),
        optional<&T::permit_prohibited_ciphers>("permit_prohibited_ciphers",
                                                "Whether to allow weak cipher suites.")
            .ignored("Only the block `tls` chooses cipher suites."),
        optional<&T::idle_timeout>("idle_timeout", "How long a connection may be idle."),
        optional<&T::read_idle_timeout>("read_idle_timeout",
                                        "Idle time after which the client is pinged.")
            .ignored("The server sends no pings; idle connections end after `idle_timeout`."),
        optional<&T::ping_timeout>("ping_timeout", "Timeout for the response to a ping.")
            .ignored("The server sends no pings."),
        optional<&T::write_byte_timeout>("write_byte_timeout",
                                         "Time without progress after which a write fails."),
        optional<&T::max_upload_buffer_per_connection>(
            "max_upload_buffer_per_connection", "Size of the flow control window of a connection.")
            .ignored("The server chooses its windows."),
        optional<&T::max_upload_buffer_per_stream>("max_upload_buffer_per_stream",
                                                   "Size of the flow control window of a request.")
            .ignored("The server chooses its windows."));
  }
  bool operator==(const Http2ServerArguments&) const = default;
};

struct HttpListenerArguments {
  static constexpr int64_t port_default = 8080;
  static constexpr Duration timeout_default = 30s;
  static constexpr Duration idle_timeout_default = 2min;

  std::string listen_address;
  std::optional<int64_t> listen_port;
  int64_t conn_limit = 0;
  std::optional<Duration> server_read_timeout;
  std::optional<Duration> server_write_timeout;
  std::optional<Duration> server_idle_timeout;
  std::optional<HttpServerTlsArguments> tls;
  std::optional<Http2ServerArguments> http2;

  static constexpr auto schema() {
    using T = HttpListenerArguments;
    return fields(
        optional<&T::listen_address>("listen_address",
                                     "Address to listen on; all interfaces by default.")
            .listens(),
        optional<&T::listen_port>("listen_port",
                                  "Port to listen on; 8080 by default. 0 means any free port.")
            .listens(),
        optional<&T::conn_limit>("conn_limit", "Maximum number of connections; 0 means 10,000."),
        optional<&T::server_read_timeout>(
            "server_read_timeout", "Maximum pause while a request is received; 30 s by default."),
        optional<&T::server_write_timeout>(
            "server_write_timeout", "Maximum pause while a response is sent; 30 s by default."),
        optional<&T::server_idle_timeout>(
            "server_idle_timeout", "How long a connection may be idle; two minutes by default."),
        block<&T::tls>("tls", "TLS settings of the server."),
        block<&T::http2>("http2", "Settings for HTTP/2."));
  }
  bool operator==(const HttpListenerArguments&) const = default;
};

// Grafana Alloy also opens a gRPC port but offers nothing there. This program doesn't open one.
struct GrpcListenerArguments {
  std::string listen_address;
  int64_t listen_port = 0;
  int64_t conn_limit = 0;
  std::optional<Duration> max_connection_age;
  std::optional<Duration> max_connection_age_grace;
  std::optional<Duration> max_connection_idle;
  std::optional<int64_t> server_max_recv_msg_size;
  std::optional<int64_t> server_max_send_msg_size;
  std::optional<uint64_t> server_max_concurrent_streams;
  std::optional<HttpServerTlsArguments> tls;

  static constexpr auto schema() {
    using T = GrpcListenerArguments;
    return fields(
        optional<&T::listen_address>("listen_address", "Address to listen on.").listens(),
        optional<&T::listen_port>("listen_port", "Port to listen on.").listens(),
        optional<&T::conn_limit>("conn_limit", "Maximum number of connections."),
        optional<&T::max_connection_age>("max_connection_age", "Maximum age of a connection."),
        optional<&T::max_connection_age_grace>("max_connection_age_grace",
                                               "Additional time for calls in progress."),
        optional<&T::max_connection_idle>("max_connection_idle",
                                          "How long a connection may be idle."),
        optional<&T::server_max_recv_msg_size>("server_max_recv_msg_size",
                                               "Maximum size of a received message."),
        optional<&T::server_max_send_msg_size>("server_max_send_msg_size",
                                               "Maximum size of a sent message."),
        optional<&T::server_max_concurrent_streams>(
            "server_max_concurrent_streams", "Maximum number of parallel calls per connection."),
        block<&T::tls>("tls", "TLS settings of the server."));
  }
  bool operator==(const GrpcListenerArguments&) const = default;
};

struct HttpServerArguments {
  std::optional<HttpListenerArguments> http;
  std::optional<GrpcListenerArguments> grpc;
  Duration graceful_shutdown_timeout = 30s;

  static constexpr auto schema() {
    using T = HttpServerArguments;
    return fields(block<&T::http>("http", "Settings of the HTTP server."),
                  block<&T::grpc>("grpc", "Settings of a gRPC server.")
                      .ignored("There is no gRPC server, because it would have no service."),
                  optional<&T::graceful_shutdown_timeout>(
                      "graceful_shutdown_timeout",
                      "How long to wait for requests in progress when the server stops."));
  }
  bool operator==(const HttpServerArguments&) const = default;

  // Sets the defaults that Grafana Alloy shows even if they aren't given. For fill_in() of
  // components.
  void show_defaults();
  // Returns the options for net::HttpServer::create(). Fails for an invalid port or TLS setting.
  Result<net::HttpServerOptions> options() const;
};

}  // namespace alloy
