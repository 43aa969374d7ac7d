#include "components/faro/receiver/service.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/faro/receiver/cross_origin.h"
#include "net/http/body_codec.h"
#include "services/http/http_router.h"

namespace alloy::faro::receiver {
namespace {

// Payloads that don't say how large they are, and what compressed ones may become.
constexpr size_t body_bytes_max = 64 << 20;

net::ServerResponse plain(int status, std::string text) {
  return {.status = status,
          .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
          .body = std::move(text)};
}

net::ServerResponse refuse(int status) {
  return net::text_response(status, net::status_text(status));
}

bool is_same_secret(std::string_view left, std::string_view right) {
  unsigned difference = left.size() == right.size() ? 0 : 1;
  for (size_t i = 0; i < std::min(left.size(), right.size()); ++i)
    difference |= static_cast<unsigned char>(left[i] ^ right[i]);
  return difference == 0;
}

std::shared_ptr<const otlp::ClientContext> make_context(const net::ServerRequest& request) {
  auto context = std::make_shared<otlp::ClientContext>();
  context->peer_address = request.remote_address;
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
    std::vector<std::string> found;  // Texts of labels, until they are interned.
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
      logs_total_(
          options.metrics.counter("faro_receiver_logs_total", "Total number of ingested logs")),
      measurements_total_(options.metrics.counter("faro_receiver_measurements_total",
                                                  "Total number of ingested measurements")),
      exceptions_total_(options.metrics.counter("faro_receiver_exceptions_total",
                                                "Total number of ingested exceptions")),
      events_total_(options.metrics.counter("faro_receiver_events_total",
                                            "Total number of ingested events")) {}

void Service::configure(const Arguments& arguments, std::shared_ptr<SourceMaps> source_maps) {
  limits_.configure(arguments.server.rate_limiting);
  logs_.set_receivers(arguments.output.logs);
  traces_.set_receivers(arguments.output.traces);
  auto next = std::make_shared<const Settings>(arguments, std::move(source_maps));
  const std::lock_guard lock(mutex_);
  settings_ = std::move(next);
}

void Service::close() {
  logs_.set_receivers({});
  traces_.set_receivers({});
}

Service::SettingsPointer Service::settings() const {
  const std::lock_guard lock(mutex_);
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
  auto body = co_await request.body->read_all(body_bytes_max);
  if (!body) co_return refuse(body.error().kind() == ErrorKind::full ? 413 : 400);
  if (request.headers.get("Content-Encoding") == "gzip") {
    body = net::unpack_body("gzip", *body, body_bytes_max);
    if (!body) co_return net::text_response(400, "failed to decompress gzip body");
  }
  auto payload = wire::read_faro_payload(*body, wire::FaroMembers::without_newer_ones);
  if (!payload) co_return net::text_response(400, payload.error().message());
  if (!self->limits_.allows(payload->meta.app.name, payload->meta.app.environment))
    co_return refuse(429);
  const std::string& key = server.api_key.value;
  if (!key.empty() && !is_same_secret(key, request.headers.get("x-api-key")))
    co_return net::text_response(401, "API key not provided or incorrect");
  const int64_t size_max = server.max_allowed_payload_size.bytes;
  if (size_max > 0 && size && *size > static_cast<uint64_t>(size_max)) co_return refuse(413);
  auto client = server.include_metadata ? make_context(request) : nullptr;
  co_await self->pass_on(*std::move(payload), settings, std::move(client), request.stop);
  co_return plain(202, "ok");
}

Task<> Service::pass_on(wire::FaroPayload payload, SettingsPointer settings,
                        std::shared_ptr<const otlp::ClientContext> client, StopToken stop) {
  logs_total_.add(static_cast<double>(payload.logs.size()));
  measurements_total_.add(static_cast<double>(payload.measurements.size()));
  exceptions_total_.add(static_cast<double>(payload.exceptions.size()));
  events_total_.add(static_cast<double>(payload.events.size()));
  for (wire::FaroException& exception : payload.exceptions) {
    co_await SourceMaps::resolve(settings->source_maps, &exception, payload.meta.app.release, stop);
  }
  pass_on_logs(payload, settings->arguments);
  if (!payload.traces.empty()) pass_on_traces(payload, std::move(client));
}

void Service::pass_on_logs(const wire::FaroPayload& payload, const Arguments& arguments) {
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
  const auto passed = logs_.receive({.entries = entries, .delivery = nullptr, .read_at_ns = now});
  if (!passed) note_failure("logs exporter", passed.error());
}

void Service::pass_on_traces(const wire::FaroPayload& payload,
                             std::shared_ptr<const otlp::ClientContext> client) {
  const auto passed =
      traces_.receive({.signal = otlp::Signal::traces,
                       .encoded = payload.traces,
                       .items = otlp::count_items(otlp::Signal::traces, payload.traces),
                       .delivery = nullptr,
                       .client = std::move(client)});
  if (!passed) note_failure("traces exporter", passed.error());
}

void Service::note_failure(std::string_view exporter, const Error& error) {
  metrics_
      .counter("faro_receiver_exporter_errors_total",
               "Total number of errors produced by a receiver exporter",
               {{"exporter", std::string(exporter)}})
      .add();
  logger_.error("telemetry could not be passed on", {{"exporter", exporter}, {"err", error}});
}

}  // namespace alloy::faro::receiver
