// The Export calls of OTLP (opentelemetry.io/docs/specs/otlp), by gRPC and over HTTP.
#pragma once

#include <memory>

#include "components/otelcol/receiver/otlp/arguments.h"
#include "components/otelcol/shared/receiving/intake.h"
#include "net/grpc/server.h"
#include "net/http/server/http_server.h"

namespace alloy::otelcol::receiver_otlp {

void add_grpc_methods(net::grpc::ServerOptions& options, const std::shared_ptr<Intake>& intake,
                      const GrpcServerArguments& arguments, MetricRegistry& metrics);

net::Handler make_http_handler(std::shared_ptr<Intake> intake, const HttpArguments& arguments);

}  // namespace alloy::otelcol::receiver_otlp
