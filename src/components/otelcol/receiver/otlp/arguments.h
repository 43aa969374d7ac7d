// The arguments of otelcol.receiver.otlp.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_otlp {

struct HttpArguments {
  HttpServerArguments server;
  std::string traces_url_path = "/v1/traces";
  std::string metrics_url_path = "/v1/metrics";
  std::string logs_url_path = "/v1/logs";

  static constexpr auto schema() {
    using T = HttpArguments;
    return fields(inlined<&T::server>(),
                  optional<&T::traces_url_path>("traces_url_path", "Path for traces."),
                  optional<&T::metrics_url_path>("metrics_url_path", "Path for metrics."),
                  optional<&T::logs_url_path>("logs_url_path", "Path for logs."));
  }
  bool operator==(const HttpArguments&) const = default;
};

struct Arguments {
  std::optional<GrpcServerArguments> grpc;
  std::optional<HttpArguments> http;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(block<&T::grpc>("grpc", "Accepts OTLP over gRPC."),
                  block<&T::http>("http", "Accepts OTLP over HTTP, as protobuf or JSON."),
                  block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
                  required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::receiver_otlp
