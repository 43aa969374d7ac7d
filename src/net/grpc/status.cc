#include "net/grpc/status.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "text/hex.h"

namespace alloy::net::grpc {
namespace {

constexpr std::array<std::string_view, 17> names = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};
constexpr std::string_view retry_info_type = "type.googleapis.com/google.rpc.RetryInfo";
// google.protobuf.Duration goes no further: 10,000 years.
constexpr uint64_t duration_seconds_max = 315'576'000'000;
// The maximum value of a Duration.
constexpr int64_t own_seconds_max = 9'000'000'000;

// RetryInfo{retry_delay = 1: Duration{seconds = 1, nanos = 2}}
std::string encode_retry_info(Duration delay) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(delay);
  // Zero fields are written too, so that a forwarded delay keeps its original encoding.
  std::string duration;
  protobuf::append_varint_field(duration, 1, static_cast<uint64_t>(seconds.count()));
  protobuf::append_varint_field(duration, 2, static_cast<uint64_t>((delay - seconds).count()));
  ProtobufWriter info;
  info.text(1, duration);
  return info.bytes();
}

std::optional<Duration> decode_retry_info(std::string_view encoded) {
  ProtobufReader info(encoded);
  std::optional<Duration> delay;
  while (info.next()) {
    if (info.field() != 1) continue;
    ProtobufReader duration(info.bytes());
    uint64_t seconds = 0;
    uint64_t nanoseconds = 0;
    while (duration.next()) {
      if (duration.field() == 1) seconds = duration.number();
      if (duration.field() == 2) nanoseconds = duration.number();
    }
    // Negative numbers are read as huge unsigned ones, so they are rejected too.
    if (duration.is_broken() || seconds > duration_seconds_max || nanoseconds > 999'999'999)
      return std::nullopt;
    delay = std::chrono::seconds(std::min(static_cast<int64_t>(seconds), own_seconds_max)) +
            std::chrono::nanoseconds(nanoseconds);
  }
  if (info.is_broken()) return std::nullopt;
  return delay;
}

// Decodes a google.protobuf.Any, whose fields are type_url = 1 and value = 2.
std::optional<StatusDetail> decode_any(std::string_view encoded) {
  ProtobufReader any(encoded);
  StatusDetail detail;
  while (any.next()) {
    if (any.field() == 1) detail.type_url = any.bytes();
    if (any.field() == 2) detail.value = any.bytes();
  }
  if (any.is_broken()) return std::nullopt;
  return detail;
}

void add_any(ProtobufWriter& status, std::string_view type_url, std::string_view value) {
  ProtobufWriter any;
  any.text(1, type_url);
  any.text(2, value);
  status.message(3, any);
}

}  // namespace

std::string name_of(Code code) {
  const auto number = static_cast<size_t>(code);
  return number < names.size() ? std::string(names[number]) : fmt::format("Code({})", number);
}

std::string Status::to_string() const {
  return fmt::format("rpc error: code = {} desc = {}", name_of(code), message);
}

std::string encode_message(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && c != '%')
      out += c;
    else
      fmt::format_to(std::back_inserter(out), "%{:02X}", static_cast<unsigned char>(c));
  }
  return out;
}

std::string decode_message(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '%' && i + 2 < text.size() &&
                           hex_digit_value(text[i + 1]) >= 0 && hex_digit_value(text[i + 2]) >= 0;
    if (!is_escape) {
      out += text[i];
      continue;
    }
    out += static_cast<char>(hex_digit_value(text[i + 1]) << 4 | hex_digit_value(text[i + 2]));
    i += 2;
  }
  return out;
}

// Encodes a google.rpc.Status, whose fields are code = 1, message = 2 and details = 3.
std::string encode_details(const Status& status) {
  if (!status.retry_delay && status.details.empty()) return {};
  ProtobufWriter out;
  out.number(1, static_cast<uint64_t>(status.code));
  if (!status.message.empty()) out.text(2, status.message);
  if (status.retry_delay)
    add_any(out, retry_info_type,
            encode_retry_info(std::max(*status.retry_delay, Duration::zero())));
  for (const StatusDetail& detail : status.details) add_any(out, detail.type_url, detail.value);
  return out.bytes();
}

bool decode_details(std::string_view encoded, Status& status) {
  ProtobufReader fields(encoded);
  uint64_t code = 0;
  Status found;
  while (fields.next()) {
    if (fields.field() == 1) code = fields.number();
    if (fields.field() == 2) found.message = fields.bytes();
    if (fields.field() != 3) continue;
    auto detail = decode_any(fields.bytes());
    if (!detail) return false;
    const auto delay =
        detail->type_url == retry_info_type ? decode_retry_info(detail->value) : std::nullopt;
    if (delay && !found.retry_delay)
      found.retry_delay = delay;
    else
      found.details.push_back(*std::move(detail));
  }
  if (fields.is_broken() || code != static_cast<uint64_t>(status.code)) return false;
  if (!found.message.empty()) status.message = std::move(found.message);
  status.retry_delay = found.retry_delay;
  status.details = std::move(found.details);
  return true;
}

}  // namespace alloy::net::grpc
