#include "components/otelcol/shared/receiving/grpc_gate.h"

#include "components/otelcol/shared/receiving/http_gate.h"

namespace alloy::otelcol {

std::optional<GrpcGate::Sender> GrpcGate::identify(const net::grpc::Call& call) const {
  auto known = authenticate_quickly(auth_, call.metadata);
  if (!known) return std::nullopt;
  return sender_of(call, *std::move(known));
}

Task<GrpcGate::Sender> GrpcGate::identify_slowly(net::grpc::Call call) const {
  auto known = co_await (*auth_)->authenticate_slowly(call.metadata);
  co_return sender_of(call, std::move(known));
}

GrpcGate::Sender GrpcGate::sender_of(const net::grpc::Call& call,
                                     Result<AuthHandler::Attributes> known) const {
  if (known)
    return make_context(call.metadata, call.remote_address, *std::move(known), include_metadata_);
  const bool is_busy = known.error().kind() == ErrorKind::full;
  return std::unexpected(net::grpc::Status{
      .code = is_busy ? net::grpc::Code::unavailable : net::grpc::Code::unauthenticated,
      .message = known.error().message()});
}

net::grpc::Status unreadable(const Error& error) {
  return {.code = net::grpc::Code::internal,
          .message = "grpc: error unmarshalling request: " + error.message()};
}

net::grpc::Status status_of(const Refusal& refusal) {
  return {.code = refusal.code, .message = refusal.message, .retry_delay = refusal.retry_after};
}

}  // namespace alloy::otelcol
