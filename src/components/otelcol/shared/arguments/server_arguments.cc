#include "components/otelcol/shared/arguments/server_arguments.h"

#include <fmt/format.h>

namespace alloy::otelcol {
namespace {

constexpr uint64_t http_body_default = 20 << 20;

}  // namespace

Result<net::grpc::ServerOptions> GrpcServerArguments::options() const {
  net::grpc::ServerOptions options;
  if (transport == "unix") {
    options.unix_socket = endpoint;
  } else if (transport.starts_with("tcp")) {
    options.listen_address = endpoint;
  } else {
    return fail(fmt::format("unknown transport \"{}\"", transport), ErrorKind::invalid);
  }
  if (tls) {
    TRY(options.tls, tls->options());
  }
  if (max_recv_msg_size.bytes > 0) {
    options.message_bytes_max = static_cast<size_t>(max_recv_msg_size.bytes);
  }
  if (max_concurrent_streams > 0) options.streams_max = max_concurrent_streams;
  options.read_buffer_bytes = static_cast<size_t>(read_buffer_size.bytes);
  options.write_buffer_bytes = static_cast<size_t>(write_buffer_size.bytes);
  if (!keepalive) return options;
  auto& keeping = options.keepalive;
  if (const auto& given = keepalive->server_parameters) {
    keeping.max_connection_idle = given->max_connection_idle;
    keeping.max_connection_age = given->max_connection_age;
    keeping.max_connection_age_grace = given->max_connection_age_grace;
    if (given->time > 0s) keeping.time = given->time;
    if (given->timeout > 0s) keeping.timeout = given->timeout;
  }
  if (const auto& given = keepalive->enforcement_policy) {
    if (given->min_time > 0s) keeping.min_time = given->min_time;
    keeping.permit_without_stream = given->permit_without_stream;
  }
  return options;
}

Result<net::HttpServerOptions> HttpServerArguments::options() const {
  net::HttpServerOptions options;
  options.listen_address = endpoint;
  if (tls) {
    TRY(options.tls, tls->options());
  }
  options.body_bytes_max = max_request_body_size.bytes > 0
                               ? static_cast<uint64_t>(max_request_body_size.bytes)
                               : http_body_default;
  options.head_timeout = read_header_timeout;
  if (read_timeout > 0s) options.body_timeout = read_timeout;
  if (write_timeout > 0s) options.write_timeout = write_timeout;
  options.idle_timeout = idle_timeout;
  options.keeps_connections = keep_alives_enabled;
  return options;
}

}  // namespace alloy::otelcol
