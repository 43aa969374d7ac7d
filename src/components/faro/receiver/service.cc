#include "components/faro/receiver/service.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/faro/receiver/cross_origin.h"
#include "components/shared/incoming/access_key.h"
#include "components/shared/incoming/admitted_http.h"
#include "services/http/http_router.h"

namespace alloy::faro::receiver {
namespace {

// The size limit for payloads of unknown length, and for compressed ones after decompression.
constexpr size_t body_bytes_max = 64 << 20;
// Grafana Alloy parses a payload before it looks at the key, so a broken one gets 400 in any case.
// That is harmless for one that arrives together with its headers.
constexpr size_t unchecked_bytes_max = 4 << 10;
// A page waits this long for its telemetry to be durable before it is asked to retry.
constexpr Duration delivery_timeout = 10s;

net::ServerResponse plain(int status, std::string text) {
  return {.status = status,
          .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
          .body = std::move(text)};
}

net::ServerResponse refuse(int status) {
  return net::text_response(status, net::status_text(status));
}

net::ServerResponse refuse_key() {
  return net::text_response(401, "API key not provided or incorrect");
}

Task<std::expected<wire::FaroPayload, net::ServerResponse>> read_payload(
    net::ServerRequest* request) {
  auto body = co_await request->body->read_all(body_bytes_max);
  if (!body) co_return std::unexpected(refuse(body.error().kind() == ErrorKind::full ? 413 : 400));
  if (request->headers.get("Content-Encoding") == "gzip") {
    body = incoming::unpack(*request, "gzip", *body, body_bytes_max);
    if (!body) co_return std::unexpected(net::text_response(400, "failed to decompress gzip body"));
  }
  if (!incoming::reserve_for_values(*request, *body)) co_return std::unexpected(refuse(413));
  auto payload = wire::read_faro_payload(*body, wire::FaroMembers::without_newer_ones);
  if (!payload) co_return std::unexpected(net::text_response(400, payload.error().message()));
  co_return *std::move(payload);
}

std::shared_ptr<const otlp::ClientContext> make_context(const net::ServerRequest& request,
                                                        const ServerArguments& server) {
  auto context = std::make_shared<otlp::ClientContext>();
  context->peer_address = request.remote_address;
  if (!server.include_metadata) return context;
  std::map<std::string, std::vector<std::string>> headers;
  for (const net::Header& header : request.headers) {
    std::string name = header.name;
    std::ranges::transform(name, name.begin(), [](unsigned char c) {
      return static_cast<char>(c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
    });
    headers[name].push_back(header.value);
  }
  context->metadata.assign(headers.begin(), headers.end());
  return context;
}

// Log lines of one payload and the labels of each.
class Lines {
 public:
  Lines(const Arguments& arguments, SeriesStore& series, int64_t time_ns)
      : arguments_(arguments), series_(series), time_ns_(time_ns) {}

  void add(const wire::FaroFields& fields) {
    lines_.push_back(arguments_.log_format == LogFormat::json ? fields.to_json()
                                                              : fields.to_logfmt());
    std::vector<std::string> found;  // Keeps label values alive until they are interned.
    found.reserve(arguments_.extra_log_labels.size());
    std::vector<Label> labels;
    for (const auto& [name, value] : arguments_.extra_log_labels) {
      if (!value.empty()) {
        labels.push_back({name, value});
      } else if (auto field = fields.find(name)) {
        labels.push_back({name, found.emplace_back(*std::move(field))});
      }
    }
    streams_.push_back(series_.intern(labels));
  }

  std::vector<LogEntry> entries() const {
    std::vector<LogEntry> entries;
    for (size_t i = 0; i < lines_.size(); ++i) {
      entries.push_back({.labels = streams_[i].get(), .timestamp_ns = time_ns_, .line = lines_[i]});
    }
    return entries;
  }

 private:
  const Arguments& arguments_;
  SeriesStore& series_;
  const int64_t time_ns_;
  std::vector<std::string> lines_;
  std::vector<SeriesRef> streams_;
};

}  // namespace

Service::Service(const Options& options)
    : series_(options.services.get<SeriesStore>()),
      clock_(options.clock),
      metrics_(options.metrics),
      logger_(options.logger),
      limits_(options.clock, options.metrics),
      logs_total_(options.metrics.counter("faro_receiver_logs_total",
                                          "Total number of ingested logs", flow::in(flow::logs))),
      measurements_total_(options.metrics.counter("faro_receiver_measurements_total",
                                                  "Total number of ingested measurements",
                                                  flow::in(flow::logs))),
      exceptions_total_(options.metrics.counter("faro_receiver_exceptions_total",
                                                "Total number of ingested exceptions",
                                                flow::in(flow::logs))),
      events_total_(options.metrics.counter(
          "faro_receiver_events_total", "Total number of ingested events", flow::in(flow::logs))) {}

void Service::configure(const Arguments& arguments, std::shared_ptr<SourceMaps> source_maps) {
  limits_.configure(arguments.server.rate_limiting);
  logs_.set_receivers(arguments.output.logs);
  traces_.set_receivers(arguments.output.traces);
  auto next = std::make_shared<const Settings>(arguments, std::move(source_maps));
  const MutexLock lock(mutex_);
  settings_ = std::move(next);
}

void Service::close() {
  logs_.set_receivers({});
  traces_.set_receivers({});
}

Service::SettingsPointer Service::settings() const {
  const MutexLock lock(mutex_);
  return settings_;
}

Task<net::ServerResponse> Service::answer(std::shared_ptr<Service> self,
                                          net::ServerRequest request) {
  if (std::string clean = clean_path(request.path); clean != request.path) {
    if (!request.query.empty()) clean += "?" + request.query;
    co_return net::ServerResponse{.status = 301, .headers = {{"Location", std::move(clean)}}};
  }
  if (request.path == ready_path) co_return plain(200, "ready");
  if (request.path != collect_path) co_return net::text_response(404, "404 page not found");
  const SettingsPointer settings = self->settings();
  const auto& origins = settings->arguments.server.cors_allowed_origins;
  if (!origins.empty() && is_preflight(request)) co_return answer_preflight(origins, request);
  if (request.method != "POST" && request.method != "OPTIONS")
    co_return net::ServerResponse{.status = 405};
  const net::Headers headers = request.headers;
  net::ServerResponse response = co_await collect(std::move(self), settings, std::move(request));
  if (!origins.empty()) allow_origin(origins, headers, response.headers);
  co_return response;
}

Task<net::ServerResponse> Service::collect(std::shared_ptr<Service> self, SettingsPointer settings,
                                           net::ServerRequest request) {
  const ServerArguments& server = settings->arguments.server;
  if (!self->limits_.allows_any()) co_return refuse(429);
  const auto size = request.body->size();
  const bool is_known = !server.api_key || incoming::is_right_key(request.headers.get("x-api-key"),
                                                                  server.api_key->value);
  const bool is_harmless =
      size && *size <= unchecked_bytes_max && !request.headers.contains("Content-Encoding");
  if (!is_known && !is_harmless) co_return refuse_key();
  const int64_t size_max = server.max_allowed_payload_size.bytes;
  const bool is_too_large = size_max > 0 && size && *size > static_cast<uint64_t>(size_max);
  if (is_too_large && !is_harmless) co_return refuse(413);
  auto payload = co_await read_payload(&request);
  if (!payload) co_return std::move(payload).error();
  if (!self->limits_.allows(payload->meta.app.name, payload->meta.app.environment))
    co_return refuse(429);
  if (!is_known) co_return refuse_key();
  if (is_too_large) co_return refuse(413);
  const auto passed = co_await self->pass_on(*std::move(payload), settings,
                                             make_context(request, server), request.stop);
  // The reason is only logged. It may name a backend, which a browser must not learn.
  if (!passed) co_return refuse(passed.error().kind() == ErrorKind::invalid ? 400 : 503);
  co_return plain(202, "ok");
}

Task<Result<>> Service::pass_on(wire::FaroPayload payload, SettingsPointer settings,
                                std::shared_ptr<const otlp::ClientContext> client, StopToken stop) {
  co_await SourceMaps::resolve(settings->source_maps, payload.exceptions, payload.meta.app.release,
                               stop);
  const bool has_lines = !payload.logs.empty() || !payload.measurements.empty() ||
                         !payload.exceptions.empty() || !payload.events.empty();
  bool are_traces_moving = false;
  const auto hand_on_traces = [&](const DeliveryPointer& delivery) {
    // A full queue of traces must not keep the lines from their backend.
    if (has_lines && logs_.has_receivers()) delivery->set_admit(Admit::beyond_size);
    Result<> taken =
        traces_.receive({.signal = otlp::Signal::traces,
                         .encoded = payload.traces,
                         .items = otlp::count_items(otlp::Signal::traces, payload.traces),
                         .delivery = delivery,
                         .client = client});
    are_traces_moving = taken && delivery->has_moving_queue();
    return taken;
  };
  Result<> traces;
  if (!payload.traces.empty()) traces = co_await deliver("traces exporter", hand_on_traces, stop);
  // After a final refusal the page won't send the payload again, so its logs must go on now.
  if (!traces && traces.error().kind() != ErrorKind::invalid) co_return traces;
  const auto hand_on_lines = [&](const DeliveryPointer& delivery) {
    // Refusing the logs for a full queue would make the browser resend traces to a working backend.
    if (are_traces_moving) delivery->set_admit(Admit::beyond_size);
    return hand_on_logs(payload, settings->arguments, delivery);
  };
  CO_TRY(co_await deliver("logs exporter", hand_on_lines, stop));
  logs_total_.add(static_cast<double>(payload.logs.size()));
  measurements_total_.add(static_cast<double>(payload.measurements.size()));
  exceptions_total_.add(static_cast<double>(payload.exceptions.size()));
  events_total_.add(static_cast<double>(payload.events.size()));
  co_return traces;
}

Task<Result<>> Service::deliver(std::string_view exporter, HandOn hand_on, StopToken stop) {
  struct Waiting {
    Event settled;
    Delivery::Settlement settlement;  // Only valid once `settled` is notified.
  };
  const auto waiting = std::make_shared<Waiting>();
  Result<> passed = hand_on(Delivery::create([waiting](const Delivery::Settlement& settlement) {
    waiting->settlement = settlement;
    waiting->settled.notify();
  }));
  if (passed && co_await waiting->settled.wait(std::move(stop), delivery_timeout) != Wake::notified)
    passed = fail("not durable in time", ErrorKind::timeout);
  if (passed && waiting->settlement.outcome == Delivery::Outcome::failed) {
    const Refusal& refusal = waiting->settlement.refusal;
    passed = fail(refusal.message, refusal.is_permanent ? ErrorKind::invalid : ErrorKind::failed);
  }
  if (passed) co_return passed;
  metrics_
      .counter("faro_receiver_exporter_errors_total",
               "Total number of errors produced by a receiver exporter",
               {{"exporter", std::string(exporter)}})
      .add();
  logger_.error("telemetry could not be passed on",
                {{"exporter", exporter}, {"err", passed.error()}});
  co_return passed;
}

Result<> Service::hand_on_logs(const wire::FaroPayload& payload, const Arguments& arguments,
                               const DeliveryPointer& delivery) {
  const int64_t now = clock_.wall().time_since_epoch().count();
  const wire::FaroFields meta = fields_of(payload.meta);
  Lines lines(arguments, series_, now);
  const auto add = [&](const auto& items) {
    for (const auto& item : items) {
      wire::FaroFields fields = fields_of(item);
      fields.add(meta);
      lines.add(fields);
    }
  };
  add(payload.logs);
  add(payload.exceptions);
  add(payload.measurements);
  add(payload.events);
  const std::vector<LogEntry> entries = lines.entries();
  return logs_.receive({.entries = entries, .delivery = delivery, .read_at_ns = now});
}

}  // namespace alloy::faro::receiver
