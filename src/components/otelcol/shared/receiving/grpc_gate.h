// The common checks for every call to an otelcol receiver's gRPC server, and the statuses of
// refusals.
#pragma once

#include <expected>
#include <memory>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/shared/incoming/admission.h"
#include "net/grpc/server.h"
#include "signals/delivery.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

class GrpcGate final : public net::grpc::CallGate {
 public:
  GrpcGate(const GrpcServerArguments& arguments, incoming::Admission& admission)
      : auth_(arguments.auth),
        include_metadata_(arguments.include_metadata),
        admission_(admission) {}

  std::optional<Sender> identify(const net::grpc::Call& call) const override;
  Task<Sender> identify_slowly(net::grpc::Call call) const override;
  std::unique_ptr<net::RequestMemory> make_memory() const override {
    return std::make_unique<incoming::Admission::Ticket>(admission_);
  }
  void note_closed(std::string_view reason) const override { admission_.count_closed(reason); }

 private:
  Sender sender_of(const net::grpc::Call& call, Result<AuthHandler::Attributes> known) const;

  const ServerAuth auth_;
  const bool include_metadata_;
  incoming::Admission& admission_;
};

// Returns the client of a call that has passed a GrpcGate.
inline std::shared_ptr<const otlp::ClientContext> client_of(const net::grpc::Call& call) {
  return std::static_pointer_cast<const otlp::ClientContext>(call.sender);
}
// Returns the status for an invalid message.
net::grpc::Status unreadable(const Error& error);
// Returns the status for a refusal by the next component, including the retry delay.
net::grpc::Status status_of(const Refusal& refusal);

}  // namespace alloy::otelcol
