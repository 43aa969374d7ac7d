// The Export calls of OTLP (opentelemetry.io/docs/specs/otlp), by gRPC and over HTTP.
#pragma once

#include <memory>

#include "components/otelcol/receiver/otlp/arguments.h"
#include "components/otelcol/shared/receiving/entrance.h"
#include "components/otelcol/shared/receiving/intake.h"

namespace alloy::otelcol::receiver_otlp {

Entrance::Methods make_grpc_methods(const std::shared_ptr<Intake>& intake, MetricRegistry& metrics);

net::Handler make_http_handler(std::shared_ptr<Intake> intake, const HttpArguments& arguments,
                               Logger logger);

}  // namespace alloy::otelcol::receiver_otlp
