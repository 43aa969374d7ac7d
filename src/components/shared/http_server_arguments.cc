#include "components/shared/http_server_arguments.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy {
namespace {

constexpr std::pair<std::string_view, net::ClientAuth> client_auth_types[] = {
    {"", net::ClientAuth::refuse_all},
    {"NoClientCert", net::ClientAuth::no_client_cert},
    {"RequestClientCert", net::ClientAuth::request_client_cert},
    {"RequireClientCert", net::ClientAuth::require_any_client_cert},
    {"RequireAnyClientCert", net::ClientAuth::require_any_client_cert},
    {"VerifyClientCertIfGiven", net::ClientAuth::verify_client_cert_if_given},
    {"RequireAndVerifyClientCert", net::ClientAuth::require_and_verify_client_cert},
};

constexpr std::pair<std::string_view, net::TlsVersion> tls_versions[] = {
    {"", net::TlsVersion::unspecified},       {"VersionTLS10", net::TlsVersion::tls10},
    {"VersionTLS11", net::TlsVersion::tls11}, {"VersionTLS12", net::TlsVersion::tls12},
    {"VersionTLS13", net::TlsVersion::tls13},
};

template <class T, size_t n>
Result<T> find_in(const std::pair<std::string_view, T> (&table)[n], std::string_view text,
                  std::string_view what) {
  for (const auto& [name, value] : table) {
    if (name == text) return value;
  }
  return fail(fmt::format("unknown {}: {}", what, quote(text)), ErrorKind::invalid);
}

Result<net::TlsServerOptions> tls_options(const HttpServerTlsArguments& a) {
  net::TlsServerOptions tls{.cert_pem = a.cert_pem,
                            .cert_file = a.cert_file,
                            .key_pem = a.key_pem.value,
                            .key_file = a.key_file,
                            .client_ca_pem = a.client_ca.value_or(""),
                            .client_ca_file = a.client_ca_file.value_or("")};
  TRY(tls.client_auth,
      find_in(client_auth_types, a.client_auth_type.value_or("NoClientCert"), "client_auth_type"));
  // With empty client CAs, the system's CAs would admit any client with a public certificate.
  if ((a.client_ca || a.client_ca_file) && tls.client_ca_pem.empty() && tls.client_ca_file.empty())
    tls.client_auth = net::ClientAuth::refuse_all;
  TRY(tls.min_version, find_in(tls_versions, a.min_version, "TLS version"));
  if (!a.cipher_suites.empty()) {
    for (const std::string_view name : split(a.cipher_suites, ',')) {
      tls.cipher_suites.emplace_back(trim(name));
    }
  }
  return tls;
}

}  // namespace

void HttpServerArguments::show_defaults() {
  const auto set = [](auto& field, auto standard) { field = field.value_or(standard); };
  using Listener = HttpListenerArguments;
  if (!http) http.emplace();
  set(http->listen_port, Listener::port_default);
  set(http->server_read_timeout, Listener::timeout_default);
  set(http->server_write_timeout, Listener::timeout_default);
  set(http->server_idle_timeout, Listener::idle_timeout_default);
  using Http2 = Http2ServerArguments;
  if (!http->http2) http->http2.emplace();
  set(http->http2->max_concurrent_streams, Http2::streams_default);
  set(http->http2->max_decoder_header_table_size, Http2::table_size_default);
  set(http->http2->max_encoder_header_table_size, Http2::table_size_default);
  set(http->http2->ping_timeout, Http2::ping_timeout_default);
  constexpr int64_t message_size = 4 << 20;
  if (!grpc) grpc.emplace();
  set(grpc->max_connection_age, Duration::max());
  set(grpc->max_connection_age_grace, Duration::max());
  set(grpc->max_connection_idle, Duration::max());
  set(grpc->server_max_recv_msg_size, message_size);
  set(grpc->server_max_send_msg_size, message_size);
  set(grpc->server_max_concurrent_streams, uint64_t{100});
}

Result<net::HttpServerOptions> HttpServerArguments::options() const {
  using Listener = HttpListenerArguments;
  const Listener listener = http.value_or(Listener{});
  const int64_t port = listener.listen_port.value_or(Listener::port_default);
  if (port < 0 || port > 65535) {
    return fail(fmt::format("listen_port {} is not a port", port), ErrorKind::invalid);
  }
  const Duration read_timeout = listener.server_read_timeout.value_or(Listener::timeout_default);
  const bool is_ipv6 =
      listener.listen_address.contains(':') && !listener.listen_address.starts_with('[');
  net::HttpServerOptions options{
      .listen_address =
          fmt::format(fmt::runtime(is_ipv6 ? "[{}]:{}" : "{}:{}"), listener.listen_address, port),
      .head_timeout = read_timeout,
      .body_timeout = read_timeout,
      .write_timeout = listener.server_write_timeout.value_or(Listener::timeout_default),
      .idle_timeout = listener.server_idle_timeout.value_or(Listener::idle_timeout_default),
      .drain_timeout = graceful_shutdown_timeout};
  if (options.idle_timeout <= 0s) options.idle_timeout = read_timeout;
  if (listener.conn_limit > 0) {
    options.connections_max = static_cast<unsigned>(
        std::min<int64_t>(listener.conn_limit, std::numeric_limits<int32_t>::max()));
  }
  if (listener.tls) {
    TRY(options.tls, tls_options(*listener.tls));
  }
  if (listener.http2 && listener.http2->enabled) {
    const uint32_t streams_max = listener.http2->max_concurrent_streams.value_or(0);
    options.streams_max = streams_max > 0 ? streams_max : Http2ServerArguments::streams_default;
    if (listener.http2->idle_timeout > 0s) options.idle_timeout = listener.http2->idle_timeout;
    if (listener.http2->write_byte_timeout > 0s) {
      options.write_timeout = listener.http2->write_byte_timeout;
    }
  }
  return options;
}

}  // namespace alloy
