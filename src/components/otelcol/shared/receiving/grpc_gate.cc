#include "components/otelcol/shared/receiving/grpc_gate.h"

#include "components/otelcol/shared/receiving/http_gate.h"

namespace alloy::otelcol {

std::expected<std::shared_ptr<const otlp::ClientContext>, net::grpc::Status> GrpcGate::admit(
    const net::grpc::Call& call) const {
  AuthHandler::Attributes authenticated;
  if (auth_) {
    auto known = auth_->authenticate(call.metadata);
    if (!known) {
      return std::unexpected(net::grpc::Status{.code = net::grpc::Code::unauthenticated,
                                               .message = known.error().message()});
    }
    authenticated = *std::move(known);
  }
  return make_context(call.metadata, call.remote_address, std::move(authenticated),
                      include_metadata_);
}

net::grpc::Status unreadable(const Error& error) {
  return {.code = net::grpc::Code::internal,
          .message = "grpc: error unmarshalling request: " + error.message()};
}

net::grpc::Status status_of(const Refusal& refusal) {
  return {.code = refusal.code, .message = refusal.message, .retry_delay = refusal.retry_after};
}

}  // namespace alloy::otelcol
