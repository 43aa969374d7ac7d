#include "components/otelcol/receiver/datadog/span_names.h"

#include <fmt/format.h>

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyValue;

std::string_view join_texts(Scratch& scratch, std::string_view first, std::string_view separator,
                            std::string_view second) {
  if (second.empty()) return first;
  return scratch.keep(std::string_view(fmt::format("{}{}{}", first, separator, second)));
}

// Splits "/package.Service/Method" into the service and the method.
std::pair<std::string_view, std::string_view> split_method(std::string_view path) {
  if (path.starts_with('/')) path.remove_prefix(1);
  const size_t slash = path.find('/');
  if (slash == std::string_view::npos) return {path, ""};
  return {path.substr(0, slash), path.substr(slash + 1)};
}

void describe_query(const DatadogSpan& from, Scratch& scratch, otlp::Span& span) {
  if (const std::string_view summary = from.tag("db.query.summary"); !summary.empty()) {
    span.name = summary;
  } else if (const std::string_view operation = from.tag("db.operation"); !operation.empty()) {
    std::string_view where = from.tag("db.instance");
    if (where.empty()) where = from.tag("db.namespace");
    if (where.empty()) where = from.tag("peer.hostname");
    span.name = join_texts(scratch, operation, " ", where);
  } else if (const std::string_view system = from.tag("db.type"); !system.empty()) {
    span.name = system;
  }
}

void describe_call(const DatadogSpan& from, Scratch& scratch, otlp::Span& span) {
  const std::string status = std::to_string(from.error);
  put(scratch, span.attributes, "rpc.system.name", AnyValue::text("grpc"));
  put(scratch, span.attributes, "rpc.response.status_code",
      AnyValue::text(scratch.keep(std::string_view(status))));
  std::string_view service = from.tag("rpc.service");
  std::string_view method = from.tag("rpc.method");
  // Each tracer reports the method in another place.
  if (method.empty()) {
    std::string_view path = from.tag("rpc.grpc.full_method");
    if (path.empty()) path = from.tag("grpc.method.name");
    const bool is_resource = path.empty();
    std::tie(service, method) = split_method(is_resource ? from.resource : path);
    if (is_resource && method.empty()) service = {};
  }
  if (service.empty() && method.empty()) return;
  if (!method.empty()) put(scratch, span.attributes, "rpc.method", AnyValue::text(method));
  put(scratch, span.attributes, "rpc.service", AnyValue::text(service));
  span.name = join_texts(scratch, service, "/", method);
}

}  // namespace

void follow_conventions(const DatadogSpan& from, Scratch& scratch, otlp::Span& span) {
  const auto is_any = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, from.name) != names.end();
  };
  if (is_any({"servlet.request", "http.request", "web.request"})) {
    if (const std::string_view method = from.tag("http.method"); !method.empty())
      span.name = join_texts(scratch, method, " ", from.tag("http.route"));
  } else if (is_any({"spring.handler"})) {
    span.name = from.resource;
    span.kind = 1;
  } else if (is_any({"postgresql.query", "redis.query"})) {
    describe_query(from, scratch, span);
  } else if (is_any({"grpc.server", "grpc.client"})) {
    describe_call(from, scratch, span);
  } else if (is_any({"aws.request", "aws.command"})) {
    put(scratch, span.attributes, "rpc.system.name", AnyValue::text("aws-api"));
    if (const std::string_view service = from.tag("aws.service"); !service.empty())
      span.name = join_texts(scratch, service, "/", from.tag("aws.operation"));
  }
}

}  // namespace alloy::otelcol::receiver_datadog
