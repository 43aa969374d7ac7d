#include "components/otelcol/shared/arguments/client_arguments.h"

#include <algorithm>
#include <array>
#include <sys/utsname.h>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/owners.h"
#include "net/tls/tls_client_context.h"

namespace alloy::otelcol {

std::string go_architecture() {
  utsname machine = {};
  uname(&machine);
  const std::string_view name = machine.machine;
  return name == "x86_64" ? "amd64" : name == "aarch64" ? "arm64" : std::string(name);
}

std::string otlp_user_agent(const Identity& identity) {
  return fmt::format("Alloy/{} (linux/{})", identity.version, go_architecture());
}

Result<net::grpc::ClientOptions> GrpcClientSettings::options(std::string_view endpoint,
                                                             const Identity& identity) const {
  net::grpc::ClientOptions options;
  std::string_view target = trim(endpoint);
  if (target.empty()) return fail("endpoint must be non-empty", ErrorKind::invalid);
  // "https://" asks for TLS in spite of `insecure`, but "http://" doesn't turn it off.
  if (target.starts_with("https://")) options.tls.emplace();
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (target.starts_with(scheme)) target.remove_prefix(scheme.size());
  }
  options.target = target;
  if (!tls || tls->uses_tls()) {
    TRY(options.tls, tls.value_or(TlsClientArguments()).options());
    TRY(net::check_client_tls(*options.tls));
  }
  if (auth) {
    if (!auth->serves_clients()) return fail("auth: not a client authenticator");
    if (!auth->serves_grpc()) return fail("auth: its credentials are for HTTP clients only");
    if (!options.tls && auth->needs_transport_security()) {
      return fail("the credentials require transport level security (use TLS)");
    }
  }
  options.user_agent = user_agent.empty() ? otlp_user_agent(identity) : user_agent;
  for (const auto& [name, value] : headers) {
    // gRPC's metadata has no capitals.
    options.metadata.add(ascii::lower(name), value);
  }
  if (!compression.text.empty() && compression.text != "none") {
    const auto known = net::grpc::compression_by_name(compression.text);
    if (!known) {
      return fail(fmt::format("unsupported compression type {}", quote(compression.text)),
                  ErrorKind::invalid);
    }
    options.compression = *known;
  }
  options.authority = authority;
  options.balancer = balancer_name == "pick_first" ? net::grpc::Balancer::pick_first
                                                   : net::grpc::Balancer::round_robin;
  if (keepalive) {
    options.keepalive.ping_wait = keepalive->ping_wait;
    if (keepalive->ping_response_timeout > 0s) {
      options.keepalive.ping_response_timeout = keepalive->ping_response_timeout;
    }
    options.keepalive.ping_without_stream = keepalive->ping_without_stream;
  }
  options.read_buffer_bytes = static_cast<size_t>(read_buffer_size.bytes);
  options.write_buffer_bytes = static_cast<size_t>(write_buffer_size.bytes);
  return options;
}

Result<CompressionName> parse_compression_name(std::string_view text) {
  // Grafana Alloy refuses lz4 and x-snappy-framed, so "lz4-framed" and "snappy-framed" stand in.
  constexpr std::array<std::string_view, 9> known = {
      "", "none", "gzip", "zlib", "deflate", "snappy", "zstd", "snappy-framed", "lz4-framed"};
  if (std::ranges::find(known, text) != known.end()) return CompressionName{std::string(text)};
  return fail(fmt::format("unrecognized compression type {}", quote(text)), ErrorKind::invalid);
}

Result<std::string> HttpClientArguments::content_encoding() const {
  if (compression.text.empty() || compression.text == "none") return std::string();
  if (compression.text == "snappy-framed") return "x-snappy-framed";
  return compression.text == "lz4-framed" ? "lz4" : compression.text;
}

void GrpcClientSettings::identify(outgoing::DestinationIdentity& destination) const {
  for (const auto& [name, value] : headers) destination.add_header(name, value);
  if (auth) auth->identify(destination);
  if (tls) add_certificate(destination, tls->settings);
}

void HttpClientArguments::identify(outgoing::DestinationIdentity& destination) const {
  destination.add_url(endpoint);
  for (const auto& [name, value] : headers) destination.add_header(name, value);
  if (auth) auth->identify(destination);
  if (tls) add_certificate(destination, tls->settings);
}

Result<net::HttpClientOptions> HttpClientArguments::options(const Identity& identity) const {
  if (auth && !auth->serves_clients()) return fail("auth: not a client authenticator");
  net::HttpClientOptions options;
  if (tls) {
    TRY(options.tls, tls->options());
    options.checks_tls_at_once = true;
  }
  options.proxy.url = proxy_url;
  options.proxy.from_environment = proxy_url.empty();
  options.enable_http2 = force_attempt_http2;
  options.keep_alive.idle_timeout = idle_conn_timeout > 0s ? idle_conn_timeout : 24h;
  if (http2_read_idle_timeout > 0s) options.keep_alive.ping_after = http2_read_idle_timeout;
  if (http2_ping_timeout > 0s) options.keep_alive.ping_timeout = http2_ping_timeout;
  options.user_agent = otlp_user_agent(identity);
  if (disable_keep_alives) options.headers.add("Connection", "close");
  return options;
}

}  // namespace alloy::otelcol
