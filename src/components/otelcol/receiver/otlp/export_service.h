// The Export calls of OTLP (opentelemetry.io/docs/specs/otlp), by gRPC and over HTTP.
#pragma once

#include <memory>

#include "components/otelcol/receiver/otlp/arguments.h"
#include "components/otelcol/shared/receiving/forwarder.h"
#include "components/otelcol/shared/receiving/receiver_servers.h"

namespace alloy::otelcol::receiver_otlp {

ReceiverServers::Methods make_grpc_methods(const std::shared_ptr<Forwarder>& forwarder,
                                           MetricRegistry& metrics);

net::Handler make_http_handler(std::shared_ptr<Forwarder> forwarder, const HttpArguments& arguments,
                               Logger logger);

}  // namespace alloy::otelcol::receiver_otlp
