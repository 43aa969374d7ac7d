#include "components/otelcol/receiver/otlp/export_service.h"

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "components/otelcol/shared/call_metrics.h"
#include "components/otelcol/shared/receiving/grpc_gate.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "net/url.h"
#include "services/http/http_router.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol::receiver_otlp {
namespace {

// An ExportResponse with an empty partial_success, which is how Grafana Alloy says that all is
// well.
constexpr std::string_view success_protobuf("\x0a\x00", 2);
constexpr std::string_view success_json = R"({"partialSuccess":{}})";

std::string_view service_of(otlp::Signal signal) {
  switch (signal) {
    case otlp::Signal::traces:
      return "opentelemetry.proto.collector.trace.v1.TraceService";
    case otlp::Signal::metrics:
      return "opentelemetry.proto.collector.metrics.v1.MetricsService";
    case otlp::Signal::logs:
      return "opentelemetry.proto.collector.logs.v1.LogsService";
  }
  return {};
}

Task<net::grpc::Reply> answer_call(std::shared_ptr<Forwarder> forwarder, otlp::Signal signal,
                                   net::grpc::Call call, std::string message) {
  if (!forwarder->has(signal)) {
    co_return net::grpc::Status{.code = net::grpc::Code::unimplemented,
                                .message = fmt::format("unknown service {}", service_of(signal))};
  }
  const auto items = otlp::check_and_repair(signal, message);
  if (!items) co_return unreadable(items.error());
  const auto refusal = co_await forwarder->take_whole(signal, std::move(message), *items,
                                                      client_of(call), "grpc", call.stop);
  if (refusal) co_return status_of(*refusal);
  co_return net::grpc::Reply(std::string(success_protobuf));
}

// The media types of requests, which their answers have, too.
enum class Encoding : uint8_t { protobuf, json };

std::optional<Encoding> encoding_of(const net::Headers& headers) {
  const std::string type = media_type(headers);
  if (type == "application/x-protobuf") return Encoding::protobuf;
  if (type == "application/json") return Encoding::json;
  return std::nullopt;
}

net::ServerResponse make_answer(int status, Encoding encoding, std::string body) {
  net::ServerResponse response{.status = status, .body = std::move(body)};
  response.headers.add("Content-Type",
                       encoding == Encoding::json ? "application/json" : "application/x-protobuf");
  return response;
}

// What a client may try again has a status that says so (opentelemetry.io/docs/specs/otlp,
// "Retryable Response Codes").
int http_status_of(StatusCode code) {
  switch (code) {
    case StatusCode::ok:
      return 200;
    case StatusCode::invalid_argument:
      return 400;
    case StatusCode::unauthenticated:
      return 401;
    case StatusCode::permission_denied:
      return 403;
    case StatusCode::unimplemented:
      return 404;
    case StatusCode::resource_exhausted:
      return 429;
    case StatusCode::cancelled:
    case StatusCode::deadline_exceeded:
    case StatusCode::aborted:
    case StatusCode::out_of_range:
    case StatusCode::unavailable:
    case StatusCode::data_loss:
      return 503;
    default:
      return 500;
  }
}

// A google.rpc.Status in the encoding of the request.
net::ServerResponse refuse(int status, StatusCode code, std::string_view message,
                           Encoding encoding) {
  if (encoding == Encoding::json) {
    std::string body = fmt::format("{{\"code\":{},\"message\":", static_cast<int>(code));
    append_json_string(body, message);
    return make_answer(status, encoding, body + "}");
  }
  ProtobufWriter body;
  body.number(1, static_cast<uint64_t>(code));
  body.text(2, message);
  return make_answer(status, encoding, body.bytes());
}

net::ServerResponse refuse(const Refusal& refusal, Encoding encoding) {
  int status = http_status_of(refusal.code);
  // RESOURCE_EXHAUSTED is mostly a limit of the rate, even if it names no delay. Only its text
  // tells that a message is too large, which no retry would change.
  const bool is_too_large =
      refusal.message.contains("larger than") || refusal.message.contains("too large");
  if (refusal.is_permanent && (status == 503 || (status == 429 && is_too_large))) status = 400;
  auto response = refuse(status, refusal.code, refusal.message, encoding);
  if (refusal.retry_after && *refusal.retry_after > 0s) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(*refusal.retry_after);
    response.headers.add("Retry-After", std::to_string(seconds.count()));
  }
  return response;
}

// An endpoint with a final slash gives a path like "//v1/traces". The redirect keeps the method.
net::ServerResponse redirect_or_refuse(const net::ServerRequest& request) {
  std::string clean = clean_path(request.path);
  if (clean == request.path) return net::text_response(404, "404 page not found");
  clean = net::Url{.path = std::move(clean)}.escaped_path();
  if (!request.query.empty()) clean += "?" + request.query;
  return {.status = 307, .headers = {{"Location", std::move(clean)}}};
}

// Detects JSON in another format. OTLP readers skip unknown fields, so such a request would succeed
// without delivering anything.
bool is_in_foreign_form(otlp::Signal signal, std::string_view json, std::string_view converted) {
  if (otlp::count_items(signal, converted) > 0) return false;
  return json.contains("\"instrumentation") || (json.contains(':') && !json.contains("\"resource"));
}

class ExportService final : public HttpService {
 public:
  ExportService(std::shared_ptr<Forwarder> forwarder, const HttpArguments& arguments, Logger logger)
      : HttpService(arguments.server),
        forwarder_(std::move(forwarder)),
        logger_(std::move(logger)),
        paths_{arguments.traces_url_path, arguments.metrics_url_path, arguments.logs_url_path} {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    const auto signal = signal_of(request.path);
    if (!signal) co_return redirect_or_refuse(request);
    if (request.method != "POST") {
      co_return plain(405, "405 method not allowed, supported: [POST]");
    }
    const auto encoding = encoding_of(request.headers);
    if (!encoding) {
      co_return plain(415,
                      "415 unsupported media type, supported: [application/json, "
                      "application/x-protobuf]");
    }
    auto admitted = co_await gate().admit(request, *encoding == Encoding::json
                                                       ? HttpGate::Form::text_or_protobuf
                                                       : HttpGate::Form::other);
    if (!admitted) {
      const net::ServerResponse& refused = admitted.error();
      const auto code = refused.status == 401   ? StatusCode::unauthenticated
                        : refused.status == 503 ? StatusCode::unavailable
                        : refused.status == 413 ? StatusCode::resource_exhausted
                                                : StatusCode::invalid_argument;
      co_return refuse(refused.status, code, trim(refused.body), *encoding);
    }
    std::string encoded = std::move(admitted->body);
    if (*encoding == Encoding::json) {
      auto converted = wire::otlp_from_json(*signal, encoded);
      if (!converted) {
        co_return refuse(400, StatusCode::invalid_argument, converted.error().message(), *encoding);
      }
      if (is_in_foreign_form(*signal, encoded, *converted)) {
        logger_.warn("a request in JSON has no telemetry in the fields of OTLP",
                     {{"path", request.path}, {"remote", request.remote_address}});
      }
      encoded = *std::move(converted);
    }
    const auto items = otlp::check_and_repair(*signal, encoded);
    if (!items) {
      co_return refuse(items.error().is_too_large() ? 413 : 400, StatusCode::invalid_argument,
                       items.error().message(), *encoding);
    }
    const auto refusal = co_await forwarder_->take_whole(*signal, std::move(encoded), *items,
                                                         admitted->client, "http", request.stop);
    if (refusal) co_return refuse(*refusal, *encoding);
    co_return make_answer(
        200, *encoding, std::string(*encoding == Encoding::json ? success_json : success_protobuf));
  }

 private:
  std::optional<otlp::Signal> signal_of(std::string_view path) const {
    for (size_t i = 0; i < paths_.size(); ++i) {
      const auto signal = static_cast<otlp::Signal>(i);
      if (paths_[i] == path && forwarder_->has(signal)) return signal;
    }
    return std::nullopt;
  }

  static net::ServerResponse plain(int status, std::string body) {
    net::ServerResponse response{.status = status, .body = std::move(body)};
    response.headers.add("Content-Type", "text/plain");
    return response;
  }

  const std::shared_ptr<Forwarder> forwarder_;
  const Logger logger_;
  const std::array<std::string, otlp::signal_count> paths_;  // The index is the signal.
};

}  // namespace

ReceiverServers::Methods make_grpc_methods(const std::shared_ptr<Forwarder>& forwarder,
                                           MetricRegistry& metrics) {
  ReceiverServers::Methods methods;
  for (const auto signal : otlp::all_signals) {
    methods[fmt::format("/{}/Export", service_of(signal))] =
        measured(metrics, [forwarder, signal](net::grpc::Call call, std::string message) {
          return answer_call(forwarder, signal, std::move(call), std::move(message));
        });
  }
  return methods;
}

net::Handler make_http_handler(std::shared_ptr<Forwarder> forwarder, const HttpArguments& arguments,
                               Logger logger) {
  return HttpService::handler(
      std::make_shared<ExportService>(std::move(forwarder), arguments, std::move(logger)));
}

}  // namespace alloy::otelcol::receiver_otlp
