#include "components/otelcol/shared/exporting/otlp_answer.h"

#include <charconv>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "components/shared/outgoing/http_destination.h"
#include "net/http/client/retry_after.h"
#include "text/json_document.h"

namespace alloy::otelcol {
namespace {

std::optional<Refusal> judge_rejected(const ExportRequest& request, std::string_view said,
                                      uint64_t dropped, const Logger& logger) {
  constexpr size_t quoted_bytes_max = 500;
  const std::string message = abridged(said, quoted_bytes_max);
  if (message.empty() && dropped == 0) return std::nullopt;
  const otlp::Signal signal = request.signal;
  const std::string_view name = signal == otlp::Signal::traces    ? "dropped_spans"
                                : signal == otlp::Signal::metrics ? "dropped_data_points"
                                                                  : "dropped_log_records";
  logger.warn("Partial success response", {{"message", message}, {name, dropped}});
  LeftOut own;
  LeftOut& left_out =
      request.left_out != nullptr && dropped < request.items ? *request.left_out : own;
  left_out.add(dropped, fmt::format("the backend has rejected {} items: {}", dropped, message));
  return dropped > 0 && dropped >= request.items ? std::optional(own.why) : std::nullopt;
}

// gRPC has no code for "too large", so this matches its libraries' messages and a proxy's 413.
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

std::optional<Refusal> judge_partial_success(const ExportRequest& request,
                                             std::string_view response, const Logger& logger) {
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
  return judge_rejected(request, message, dropped, logger);
}

std::optional<Refusal> judge_partial_success(const ExportRequest& request,
                                             const net::Response& response, const Logger& logger) {
  const std::string_view type = response.headers.get("Content-Type");
  if (type.starts_with("application/x-protobuf"))
    return judge_partial_success(request, response.body, logger);
  if (!type.starts_with("application/json") || !response.body.contains("partial"))
    return std::nullopt;
  const auto document = JsonDocument::parse(response.body);
  if (!document) return std::nullopt;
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
  return judge_rejected(request, either(partial, "errorMessage", "error_message").text(), dropped,
                        logger);
}

Refusal refusal_of(const net::grpc::Status& status) {
  using enum StatusCode;
  const bool is_too_large = says_too_large(status);
  const bool is_permanent = status.code == invalid_argument || status.code == failed_precondition ||
                            status.code == already_exists ||
                            (is_too_large && status.code != out_of_range && !status.retry_delay);
  const bool is_usual =
      status.code == unavailable || status.code == deadline_exceeded || status.retry_delay;
  return {.code = status.code,
          .message = is_permanent ? "Permanent error: " + status.to_string()
                     : is_usual   ? status.message
                                  : status.to_string(),
          .retry_after = status.retry_delay,
          .is_permanent = is_permanent,
          .is_too_large = is_too_large};
}

StatusCode code_of_status(int status) {
  switch (status) {
    case 400:
      return StatusCode::invalid_argument;
    case 401:
      return StatusCode::unauthenticated;
    case 403:
      return StatusCode::permission_denied;
    case 404:
      return StatusCode::unimplemented;
    case 429:
      return StatusCode::resource_exhausted;
    default:
      // Cloudflare uses the statuses from 520 on when it can't reach the backend.
      const bool is_away =
          (status >= 502 && status <= 504) || (status >= 520 && status <= 527) || status == 530;
      return is_away ? StatusCode::unavailable : StatusCode::unknown;
  }
}

Refusal refusal_of(const net::Response& response, std::string_view url, WallTime now) {
  Refusal refusal{.code = code_of_status(response.status),
                  .message = fmt::format("error exporting items, request to {} responded with HTTP "
                                         "Status Code {}",
                                         hide_url_credentials(std::string(url)), response.status),
                  .is_permanent = outgoing::answer_for_status(response.status).verdict ==
                                  outgoing::Answer::Verdict::refused,
                  .is_too_large = response.status == 413};
  // The body is a google.rpc.Status if the backend gives details.
  if (response.headers.get("Content-Type").starts_with("application/x-protobuf")) {
    for (ProtobufReader fields(response.body); fields.next();) {
      if (fields.field() == 2) refusal.message += fmt::format(", Message={}", fields.bytes());
    }
  } else if (!response.body.empty()) {
    refusal.message += ", Message=" + outgoing::first_line(response.body);
  }
  if (!refusal.is_permanent) {
    const Duration wait = net::parse_retry_after(response.headers.get("Retry-After"), now);
    if (wait > 0s) refusal.retry_after = wait;
  }
  return refusal;
}

}  // namespace alloy::otelcol
