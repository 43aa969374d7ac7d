// The arguments of otelcol.extension.jaeger_remote_sampling.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::extension_jaeger_remote_sampling {

struct GrpcArguments {
  GrpcServerArguments server = {.endpoint = "0.0.0.0:14250", .read_buffer_size = {}};

  static constexpr auto schema() { return fields(inlined<&GrpcArguments::server>()); }
  bool operator==(const GrpcArguments&) const = default;
};

struct HttpArguments {
  HttpServerArguments server = {.endpoint = "0.0.0.0:5778"};

  static constexpr auto schema() { return fields(inlined<&HttpArguments::server>()); }
  bool operator==(const HttpArguments&) const = default;
};

struct SourceArguments {
  std::string content;
  std::optional<GrpcClientArguments> remote;
  std::string file;
  Duration reload_interval = 0s;

  static constexpr auto schema() {
    using T = SourceArguments;
    return fields(
        optional<&T::content>("content", "The strategies, as JSON."),
        block<&T::remote>("remote", "Gets the strategies from another server."),
        optional<&T::file>("file", "Path of a file with the strategies."),
        optional<&T::reload_interval>(
            "reload_interval",
            "How often to read the file again, or how long to keep the server's responses. 0 means "
            "to read the file once, and to ask the server each time."));
  }
  bool operator==(const SourceArguments&) const = default;
};

struct Arguments {
  std::optional<GrpcArguments> grpc;
  std::optional<HttpArguments> http;
  SourceArguments source;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(block<&T::grpc>("grpc", "Settings of the gRPC server."),
                  block<&T::http>("http", "Settings of the HTTP server."),
                  required_block<&T::source>("source", "Source of the strategies."),
                  block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::extension_jaeger_remote_sampling
