#include "components/otelcol/shared/exporting/otlp_answer.h"

#include <charconv>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "net/http/client/retry_after.h"
#include "text/json_document.h"

namespace alloy::otelcol {
namespace {

void log_partial_success(otlp::Signal signal, std::string_view message, uint64_t dropped,
                         const Logger& logger) {
  if (message.empty() && dropped == 0) return;
  const std::string_view name = signal == otlp::Signal::traces    ? "dropped_spans"
                                : signal == otlp::Signal::metrics ? "dropped_data_points"
                                                                  : "dropped_log_records";
  logger.warn("Partial success response", {{"message", message}, {name, dropped}});
}

// gRPC has no code for this. These are the words of its libraries, and of a proxy's 413.
bool says_too_large(const net::grpc::Status& status) {
  const std::string& text = status.message;
  if (status.code == StatusCode::unknown)
    return text.contains("413 (") || text.contains("code 413");
  return (status.code == StatusCode::resource_exhausted ||
          status.code == StatusCode::out_of_range) &&
         (text.contains("larger than max") || text.contains("exceeds maximum size") ||
          text.contains("too large"));
}

}  // namespace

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
  log_partial_success(signal, message, dropped, logger);
}

void note_partial_success(otlp::Signal signal, const net::Response& response,
                          const Logger& logger) {
  const std::string_view type = response.headers.get("Content-Type");
  if (type.starts_with("application/x-protobuf"))
    return note_partial_success(signal, response.body, logger);
  if (!type.starts_with("application/json") || !response.body.contains("partial")) return;
  const auto document = JsonDocument::parse(response.body);
  if (!document) return;
  // Protobuf's JSON has two spellings of each name, and writes a 64-bit number with quotes or
  // without.
  const auto either = [](const JsonNode& node, std::string_view one, std::string_view other) {
    return node[one] ? node[one] : node[other];
  };
  const JsonNode partial = either(document->root(), "partialSuccess", "partial_success");
  uint64_t dropped = 0;
  for (const auto& [name, value] : partial.members()) {
    const std::string text = name.starts_with("rejected") ? value.scalar_text() : "";
    std::from_chars(text.data(), text.data() + text.size(), dropped);
  }
  log_partial_success(signal, either(partial, "errorMessage", "error_message").text(), dropped,
                      logger);
}

Refusal refusal_of(const net::grpc::Status& status) {
  Refusal refusal{.code = status.code,
                  .message = status.message,
                  .retry_after = status.retry_delay,
                  .is_permanent = false,
                  .is_too_large = says_too_large(status)};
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
                  .is_permanent = true,
                  .is_too_large = response.status == 413};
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
      // Cloudflare says with these that it can't reach the backend.
      if ((response.status >= 520 && response.status <= 527) || response.status == 530) {
        refusal.code = StatusCode::unavailable;
        refusal.is_permanent = false;
      }
      break;
  }
  if (!refusal.is_permanent) {
    const Duration wait = net::parse_retry_after(response.headers.get("Retry-After"), now);
    if (wait > 0s) refusal.retry_after = wait;
  }
  return refusal;
}

}  // namespace alloy::otelcol
