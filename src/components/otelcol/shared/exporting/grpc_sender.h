// Sends telemetry as OTLP by gRPC.
#pragma once

#include <memory>
#include <string_view>

#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/call_metrics.h"
#include "components/otelcol/shared/exporting/request_sender.h"

namespace alloy::otelcol {

struct GrpcSenderOptions {
  std::string_view endpoint;
  const GrpcClientSettings& client;
  Duration timeout = 5s;
  std::shared_ptr<ClientCalls> calls;
  // If it is set, requests are messages for this method of another protocol than OTLP.
  std::string_view method = {};
};

// `component` is the owner of the gRPC client. Fails if the client settings are invalid.
Result<std::shared_ptr<RequestSender>> make_grpc_sender(const GrpcSenderOptions& options,
                                                        const Options& component);

// The address and port of an endpoint, for the labels of metrics.
MetricLabels server_labels_of(std::string_view endpoint);

}  // namespace alloy::otelcol
