// otelcol.receiver.faro takes what the SDKs of Grafana Faro send from web pages.
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/receiver/faro/record_fields.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "components/otelcol/shared/receiving/span_ids.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_faro {
namespace {

using otlp::AnyValue;

struct Arguments {
  HttpServerArguments server = {.endpoint = "localhost:8080"};
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(inlined<&T::server>(),
                  block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
                  required_block<&T::output>("output", "Components that receive logs and traces."));
  }
  bool operator==(const Arguments&) const = default;
};

// The information about the page belongs to the resource.
void describe_app(const wire::FaroMeta& meta, Scratch& scratch, otlp::Attributes& attributes) {
  const auto set = [&](std::string_view name, std::string_view value) {
    put(scratch, attributes, name, AnyValue::text(value));
  };
  set("service.name", meta.app.name);
  set("service.version", meta.app.version);
  set("deployment.environment", meta.app.environment);
  if (!meta.app.name_space.empty()) set("service.namespace", meta.app.name_space);
}

// A record for each log, exception, measurement and event, as a line in logfmt.
class RecordWriter {
 public:
  RecordWriter(const wire::FaroPayload& payload, WallTime now)
      : about_page_(describe_page(payload.meta)),
        now_(static_cast<uint64_t>(now.time_since_epoch().count())) {
    auto& resource = builder_.add_resource();
    otlp::Attributes& attributes = resource.resource.edit().attributes;
    describe_app(payload.meta, builder_.scratch(), attributes);
    if (const std::string& bundle = payload.meta.app.bundle_id; !bundle.empty())
      put(builder_.scratch(), attributes, "app_bundle_id", AnyValue::text(bundle));
    scope_ = &builder_.add_scope(resource);
    for (const auto& item : payload.logs) add(item, "log");
    for (const auto& item : payload.exceptions) add(item, "exception");
    for (const auto& item : payload.measurements) add(item, "measurement");
    for (const auto& item : payload.events) add(item, "event");
  }
  otlp::Part build() const { return builder_.build(); }

 private:
  template <class Item>
  void add(const Item& item, std::string_view kind) {
    Scratch& scratch = builder_.scratch();
    wire::FaroFields fields = describe_item(item);
    fields.add(about_page_);
    otlp::LogRecord& record = builder_.add(*scope_);
    record.observed_time_unix_nano = now_;
    record.body = AnyValue::text(scratch.keep(std::string_view(fields.to_logfmt())));
    put(scratch, record.attributes, "kind", AnyValue::text(kind));
    if constexpr (std::is_same_v<Item, wire::FaroException>) {
      put(scratch, record.attributes, "hash",
          AnyValue::text(scratch.keep(std::string_view(std::to_string(group_of(item))))));
    }
    if (const auto trace = parse_trace_id(item.trace.trace_id); trace && *trace != TraceId())
      record.trace_id = keep_id(scratch, *trace);
    if (const auto span = parse_id(item.trace.span_id); span && *span != 0)
      record.span_id = keep_id(scratch, *span);
  }

  using Builder = TelemetryBuilder<otlp::LogRecord>;
  const wire::FaroFields about_page_;
  const uint64_t now_;
  Builder builder_;
  Builder::ScopeItems* scope_ = nullptr;
};

// Returns the spans unchanged, and adds the app's description to their resources.
otlp::Part read_spans(const wire::FaroPayload& payload) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> telemetry(payload.traces, scratch);
  for (const auto& resource : telemetry.edit().resources)
    describe_app(payload.meta, scratch, resource.edit().resource.edit().attributes);
  otlp::Part part;
  telemetry.append_to(part.encoded);
  part.items = otlp::count_items(otlp::Signal::traces, part.encoded);
  return part;
}

net::ServerResponse refuse(int status, std::string_view message) {
  net::ServerResponse response{.status = status};
  response.headers.add("Content-Type", "application/json");
  response.body =
      fmt::format("{{\"error\":\"{}\",\"code\":{},\"message\":", net::status_text(status), status);
  append_json_string(response.body, message);
  response.body += "}\n";
  return response;
}

class PageService final : public HttpService {
 public:
  using Arguments = receiver_faro::Arguments;
  static constexpr std::string_view type = "faro";

  PageService(const Options& options, std::shared_ptr<Forwarder> forwarder,
              const Arguments& arguments)
      : HttpService(arguments.server), forwarder_(std::move(forwarder)), clock_(options.clock) {
    const auto counter = [&](std::string_view kind) {
      return &options.metrics.counter(fmt::format("otelcol_faro_{}_ingested_total", kind),
                                      fmt::format("Number of Faro {}s ingested.", kind));
    };
    counters_ = {.logs = counter("log"),
                 .exceptions = counter("exception"),
                 .measurements = counter("measurement"),
                 .events = counter("event")};
  }

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    const auto admitted = co_await gate().admit(request);
    if (!admitted) co_return admitted.error();
    if (request.method == "OPTIONS") {
      net::ServerResponse response{.status = 200};
      response.headers.add("Access-Control-Allow-Methods", "POST, OPTIONS");
      response.headers.add("Access-Control-Allow-Headers", "Content-Type");
      co_return response;
    }
    if (request.method != "POST") co_return refuse(405, "only POST method is supported");
    const std::string media = media_type(request.headers);
    if (media != "application/json") co_return refuse(415, "invalid Content-Type");
    const auto payload = wire::read_faro_payload(admitted->body);
    if (!payload) {
      co_return refuse(400,
                       fmt::format("failed to parse Faro payload: {}", payload.error().message()));
    }
    counters_.logs->add(static_cast<double>(payload->logs.size()));
    counters_.exceptions->add(static_cast<double>(payload->exceptions.size()));
    counters_.measurements->add(static_cast<double>(payload->measurements.size()));
    counters_.events->add(static_cast<double>(payload->events.size()));
    std::optional<net::ServerResponse> refused;
    Admit admit = Admit::within_size;
    for (const auto signal : {otlp::Signal::traces, otlp::Signal::logs}) {
      if (!forwarder_->has(signal)) continue;
      otlp::Part part = signal == otlp::Signal::traces
                            ? read_spans(*payload)
                            : RecordWriter(*payload, clock_.wall()).build();
      const bool has_items = part.items > 0;
      const auto refusal = co_await forwarder_->take_converted(
          signal, std::move(part), admitted->client, "http", request.stop, admit);
      // A refusal by a full queue would now make the client resend signals already accepted.
      if (!refusal && has_items) admit = Admit::beyond_size;
      if (!refusal) continue;
      refused =
          refuse(refusal->is_permanent ? 400 : 500,
                 fmt::format("failed to pass {} to next consumer: {}",
                             signal == otlp::Signal::traces ? "traces" : "logs", refusal->message));
      // After a permanent refusal the client won't resend the payload, so its logs must be passed
      // on now.
      if (!refusal->is_permanent) break;
    }
    co_return refused ? *std::move(refused) : net::ServerResponse{.status = 202};
  }

 private:
  struct Counters {
    Counter* logs = nullptr;
    Counter* exceptions = nullptr;
    Counter* measurements = nullptr;
    Counter* events = nullptr;
  };

  Counters counters_;
  const std::shared_ptr<Forwarder> forwarder_;
  Clock& clock_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_faro

namespace alloy {

extern constexpr ComponentType otelcol_receiver_faro = {
    .name = "otelcol.receiver.faro",
    .doc = "Receives telemetry from web pages that use the SDKs of Grafana Faro.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_faro::Arguments>,
    .create = create<otelcol::HttpReceiver<otelcol::receiver_faro::PageService>>,
};

}  // namespace alloy
