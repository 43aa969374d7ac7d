#include "components/otelcol/shared/exporting/otlp_answer.h"

#include <fmt/format.h>

#include "base/protobuf.h"
#include "net/http/client/retry_after.h"

namespace alloy::otelcol {

void note_partial_success(otlp::Signal signal, std::string_view response, const Logger& logger) {
  std::string_view partial;
  for (ProtobufReader fields(response); fields.next();) {
    if (fields.field() == 1) partial = fields.bytes();
  }
  std::string_view message;
  uint64_t dropped = 0;
  for (ProtobufReader fields(partial); fields.next();) {
    if (fields.field() == 1) dropped = fields.number();
    if (fields.field() == 2) message = fields.bytes();
  }
  if (message.empty() && dropped == 0) return;
  const std::string_view name = signal == otlp::Signal::traces    ? "dropped_spans"
                                : signal == otlp::Signal::metrics ? "dropped_data_points"
                                                                  : "dropped_log_records";
  logger.warn("Partial success response", {{"message", message}, {name, dropped}});
}

Refusal refusal_of(const net::grpc::Status& status) {
  Refusal refusal{.code = status.code,
                  .message = status.message,
                  .retry_after = status.retry_delay,
                  .is_permanent = false};
  switch (status.code) {
    case StatusCode::cancelled:
    case StatusCode::deadline_exceeded:
    case StatusCode::aborted:
    case StatusCode::out_of_range:
    case StatusCode::unavailable:
    case StatusCode::data_loss:
      return refusal;
    case StatusCode::resource_exhausted:
      if (status.retry_delay) return refusal;
      break;
    default:
      break;
  }
  refusal.is_permanent = true;
  refusal.message = "Permanent error: " + status.to_string();
  return refusal;
}

Refusal refusal_of(const net::Response& response, std::string_view url, WallTime now) {
  Refusal refusal{.code = StatusCode::unknown,
                  .message = fmt::format("error exporting items, request to {} responded with HTTP "
                                         "Status Code {}",
                                         url, response.status),
                  .retry_after = std::nullopt,
                  .is_permanent = true};
  // A google.rpc.Status, if the backend has something to say.
  if (response.headers.get("Content-Type").starts_with("application/x-protobuf")) {
    for (ProtobufReader fields(response.body); fields.next();) {
      if (fields.field() == 2) refusal.message += fmt::format(", Message={}", fields.bytes());
    }
  }
  switch (response.status) {
    case 400:
      refusal.code = StatusCode::invalid_argument;
      break;
    case 401:
      refusal.code = StatusCode::unauthenticated;
      break;
    case 403:
      refusal.code = StatusCode::permission_denied;
      break;
    case 404:
      refusal.code = StatusCode::unimplemented;
      break;
    case 429:
      refusal.code = StatusCode::resource_exhausted;
      refusal.is_permanent = false;
      break;
    case 502:
    case 503:
    case 504:
      refusal.code = StatusCode::unavailable;
      refusal.is_permanent = false;
      break;
    default:
      break;
  }
  if (!refusal.is_permanent) {
    const Duration wait = net::parse_retry_after(response.headers.get("Retry-After"), now);
    if (wait > 0s) refusal.retry_after = wait;
  }
  return refusal;
}

}  // namespace alloy::otelcol
