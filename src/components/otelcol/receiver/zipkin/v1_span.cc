#include "components/otelcol/receiver/zipkin/v1_span.h"

#include <optional>

#include <fmt/format.h>

#include "text/plain_number.h"

namespace alloy::otelcol::receiver_zipkin {
namespace {

using otlp::AnyValue;

uint64_t v1_nanoseconds(int64_t microseconds) {
  return microseconds <= 0 ? 0 : static_cast<uint64_t>(microseconds) * 1000;
}

// Returns the kind for annotations such as "client send" and "server receive", or nothing.
std::optional<uint32_t> kind_of_annotation(std::string_view value) {
  if (value == "cs" || value == "cr") return 3;
  if (value == "ss" || value == "sr") return 2;
  if (value == "ms") return 4;
  if (value == "mr") return 5;
  return std::nullopt;
}

// Reads kind, events and first and last time from the annotations; returns the span's host.
Endpoint read_annotations(const V1Span& from, Scratch& scratch, otlp::Span& span) {
  std::optional<uint32_t> kind;
  std::optional<int64_t> first;
  std::optional<int64_t> last;
  Endpoint host;
  for (const V1Annotation& each : from.annotations) {
    if (each.value.empty()) continue;
    if (!first || each.time_us < *first) first = each.time_us;
    if (!last || each.time_us > *last) last = each.time_us;
    if (const auto told = kind_of_annotation(each.value)) {
      if (!kind) kind = told;
      if (host.service.empty() && !each.host.service.empty()) host = each.host;
      continue;
    }
    auto& event =
        span.events.push_back(scratch, otlp::Lazy<otlp::SpanEvent>::create(scratch)).edit();
    event.time_unix_nano = v1_nanoseconds(each.time_us);
    event.name = each.value;
  }
  span.kind = kind.value_or(0);
  span.start_time_unix_nano = v1_nanoseconds(first.value_or(0));
  span.end_time_unix_nano = v1_nanoseconds(last.value_or(0));
  return host;
}

std::optional<int64_t> integer_of(const AnyValue& value) {
  if (value.is(otlp::AnyKind::integer)) return value.as_integer();
  if (!value.is(otlp::AnyKind::text)) return std::nullopt;
  const std::string_view text = value.as_text();
  return parse_plain<int64_t>(text);
}

// The status in the tags, in order of precedence: OpenCensus, OpenTelemetry, "error", HTTP.
class V1Status {
 public:
  // Returns whether the tag only described the status.
  bool take(std::string_view key, const AnyValue& value) {
    const std::string_view text =
        value.is(otlp::AnyKind::text) ? value.as_text() : std::string_view();
    const auto integer = integer_of(value);
    if (key == "census.status_code") {
      if (integer) census_ = *integer == 0 ? 1 : 2;
    } else if (key == "census.status_description" || key == "opencensus.status_description") {
      census_text_ = text;
    } else if (key == "otel.status_code") {
      if (integer) written_ = static_cast<uint32_t>(*integer);
    } else if (key == "otel.status_description") {
      written_text_ = text;
    } else if (key == "error") {
      is_error_ = true;
    } else {
      const bool is_http = key == "http.status_code" || key == "http.response.status_code";
      if (is_http && integer) http_ = *integer >= 100 && *integer < 400 ? 0 : 2;
      if (key == "http.status_message") http_text_ = text;
      return false;
    }
    return true;
  }
  void write(otlp::Span& span) const {
    if (census_) return set(span, *census_, census_text_);
    if (written_) return set(span, *written_, written_text_);
    if (is_error_) return set(span, 2, census_text_.empty() ? written_text_ : census_text_);
    if (http_) set(span, *http_, http_text_);
  }

 private:
  static void set(otlp::Span& span, uint32_t code, std::string_view message) {
    if (code == 0 && message.empty()) return;
    span.status.edit() = {.message = message, .code = code, .unknown = {}};
  }

  std::optional<uint32_t> census_;
  std::optional<uint32_t> written_;
  std::optional<uint32_t> http_;
  bool is_error_ = false;
  std::string_view census_text_;
  std::string_view written_text_;
  std::string_view http_text_;
};

// Returns the name of the service for spans whose annotations don't tell it.
std::string_view read_binary_annotations(const V1Span& from, Scratch& scratch, otlp::Span& span) {
  V1Status status;
  std::string_view service;
  std::string_view component;
  for (const BinaryAnnotation& each : from.binary_annotations) {
    if (!each.host.service.empty()) service = each.host.service;
    std::string_view key = each.key;
    if (key == "lc") {  // "lc" stands for "local component".
      key = "component";
      component = each.text;
    }
    if (!status.take(key, each.value)) put(scratch, span.attributes, key, each.value);
  }
  status.write(span);
  return service.empty() ? component : service;
}

}  // namespace

V1Writer::Builder::ScopeItems& V1Writer::scope_of(const Endpoint& endpoint) {
  const std::string key =
      fmt::format("{}-{}-{}-{}", endpoint.service, endpoint.ipv4, endpoint.ipv6, endpoint.port);
  if (const auto known = scopes_.find(key); known != scopes_.end()) return *known->second;
  auto& resource = builder_.add_resource();
  otlp::Attributes& attributes = resource.resource.edit().attributes;
  const auto set = [&](std::string_view name, std::string_view text) {
    if (!text.empty()) put(scratch(), attributes, name, AnyValue::text(text));
  };
  set("service.name", endpoint.service);
  set("ipv4", endpoint.ipv4);
  set("ipv6", endpoint.ipv6);
  if (endpoint.port != 0) {
    const std::string port = std::to_string(endpoint.port);
    set("port", scratch().keep(std::string_view(port)));
  }
  return *(scopes_[key] = &builder_.add_scope(resource));
}

void V1Writer::add(const V1Span& from) {
  otlp::Span span;
  span.status = otlp::Lazy<otlp::Status>(scratch());
  Endpoint host = read_annotations(from, scratch(), span);
  const std::string_view service = read_binary_annotations(from, scratch(), span);
  if (host.service.empty()) host = {.service = service.empty() ? "unknown-service" : service};
  if (from.start_us != 0) {
    span.start_time_unix_nano = v1_nanoseconds(from.start_us);
    span.end_time_unix_nano = v1_nanoseconds(static_cast<int64_t>(
        static_cast<uint64_t>(from.start_us) + static_cast<uint64_t>(from.duration_us)));
  }
  span.name = from.name;
  span.trace_id = keep_id(scratch(), from.trace);
  span.span_id = keep_id(scratch(), from.id);
  if (from.parent != 0) span.parent_span_id = keep_id(scratch(), from.parent);
  if (span.start_time_unix_nano == 0 && now_ns_ != 0) {
    span.start_time_unix_nano = span.end_time_unix_nano = now_ns_;
    put(scratch(), span.attributes, "otel.zipkin.absentField.startTime", AnyValue::boolean(true));
  }
  builder_.add(scope_of(host)) = span;
}

}  // namespace alloy::otelcol::receiver_zipkin
