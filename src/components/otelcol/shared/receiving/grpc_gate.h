// The common checks for every call to an otelcol receiver's gRPC server, and the statuses of
// refusals.
#pragma once

#include <expected>
#include <memory>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "net/grpc/server.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

class GrpcGate {
 public:
  explicit GrpcGate(const GrpcServerArguments& arguments)
      : auth_(arguments.auth), include_metadata_(arguments.include_metadata) {}

  // Returns the client, or the response if the call is refused.
  std::expected<std::shared_ptr<const otlp::ClientContext>, net::grpc::Status> admit(
      const net::grpc::Call& call) const;

 private:
  AuthHandlerPointer auth_;
  bool include_metadata_;
};

// Returns the status for an invalid message.
net::grpc::Status unreadable(const Error& error);
// Returns the status for a refusal by the next component, including the retry delay.
net::grpc::Status status_of(const Refusal& refusal);

}  // namespace alloy::otelcol
