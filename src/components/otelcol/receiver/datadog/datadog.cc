// otelcol.receiver.datadog takes what Datadog's tracers and agents send.
#include <fmt/format.h>

#include "components/otelcol/receiver/datadog/arguments.h"
#include "components/otelcol/receiver/datadog/logs.h"
#include "components/otelcol/receiver/datadog/metrics.h"
#include "components/otelcol/receiver/datadog/span.h"
#include "components/otelcol/receiver/datadog/stats.h"
#include "components/otelcol/shared/receiving/http_receiver.h"
#include "net/http/client/http_client.h"
#include "services/identity.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

net::ServerResponse json_answer(int status, std::string_view body) {
  net::ServerResponse response{.status = status, .body = std::string(body)};
  response.headers.add("Content-Type", "application/json");
  return response;
}

enum class Work : uint8_t {
  traces,
  series_v1,
  series_v2,
  series_v3,
  checks,
  sketches,
  intake,
  distributions,
  stats,
  agent_stats,
  logs
};

struct Endpoint {
  std::string_view path;
  Work work;
  otlp::Signal signal;  // The signal that this endpoint receives, if any.
};

constexpr std::array endpoints = std::to_array<Endpoint>({
    {"/v0.3/traces", Work::traces, otlp::Signal::traces},
    {"/v0.4/traces", Work::traces, otlp::Signal::traces},
    {"/v0.5/traces", Work::traces, otlp::Signal::traces},
    {"/v0.7/traces", Work::traces, otlp::Signal::traces},
    {"/api/v0.2/traces", Work::traces, otlp::Signal::traces},
    {"/api/v1/series", Work::series_v1, otlp::Signal::metrics},
    {"/api/v2/series", Work::series_v2, otlp::Signal::metrics},
    {"/api/intake/metrics/v3/series", Work::series_v3, otlp::Signal::metrics},
    {"/api/intake/metrics/v3beta/series", Work::series_v3, otlp::Signal::metrics},
    {"/api/v1/check_run", Work::checks, otlp::Signal::metrics},
    {"/api/v1/sketches", Work::sketches, otlp::Signal::metrics},
    {"/api/beta/sketches", Work::sketches, otlp::Signal::metrics},
    {"/intake", Work::intake, otlp::Signal::metrics},
    {"/intake/", Work::intake, otlp::Signal::metrics},
    {"/api/v1/distribution_points", Work::distributions, otlp::Signal::metrics},
    {"/v0.6/stats", Work::stats, otlp::Signal::metrics},
    {"/api/v0.2/stats", Work::agent_stats, otlp::Signal::metrics},
    {"/api/v2/logs", Work::logs, otlp::Signal::logs},
});

// Tells whether a path can't leave its prefix, whoever interprets it. Forwarded requests contain
// our key.
bool is_plain(std::string_view path) {
  return !path.contains("..") && std::ranges::all_of(path, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '/' ||
           c == '.' || c == '-' || c == '_';
  });
}

class DatadogService final : public HttpService {
 public:
  using Arguments = receiver_datadog::Arguments;
  static constexpr std::string_view type = "datadog";

  static Result<> check(const Arguments& arguments) {
    if (arguments.trace_id_cache_size <= 0)
      return fail("trace_id_cache_size must be positive", ErrorKind::invalid);
    return {};
  }

  DatadogService(const Options& options, std::shared_ptr<Forwarder> intake,
                 const Arguments& arguments)
      : HttpService(arguments.server),
        forwarder_(std::move(intake)),
        arguments_(arguments),
        clock_(options.clock),
        logger_(options.logger),
        executor_(options.executor.any()),
        upper_halves_(static_cast<size_t>(arguments.trace_id_cache_size)),
        series_times_(options.clock, arguments.idle_series_timeout,
                      arguments.idle_series_cleanup_interval) {
    if (const auto* identity = options.services.find<Identity>()) version_ = identity->version;
  }

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    auto admitted = co_await gate().admit(request);
    if (!admitted) co_return std::move(admitted).error();
    if (request.path == "/info") co_return json_answer(200, info());
    const auto endpoint = std::ranges::find_if(endpoints, [&](const Endpoint& known) {
      // A path that ends with a slash also matches everything below it.
      return known.path.ends_with('/') ? request.path.starts_with(known.path)
                                       : request.path == known.path;
    });
    if (endpoint == endpoints.end() || !forwarder_->has(endpoint->signal))
      co_return net::ServerResponse{.status = 200};
    if (endpoint->work == Work::intake && !is_proxy())
      co_return net::text_response(405, "intake endpoint not enabled");
    if (endpoint->work == Work::intake && !is_plain(request.path))
      co_return net::text_response(404, "404 page not found");
    if (endpoint->work == Work::distributions)
      co_return net::text_response(405, "distribution points endpoint not implemented");
    if (endpoint->work == Work::intake) co_return co_await pass_on(request, admitted->body);
    // Tracers that don't know /info try whether an answer other than 404 comes.
    if (admitted->body.empty() && (endpoint->work == Work::traces || endpoint->work == Work::logs))
      co_return net::text_response(400, "Fake featuresdiscovery");
    if (endpoint->work == Work::logs) {
      if (request.method != "POST")
        co_return net::text_response(405, "method not allowed, supported: [POST]");
      if (const std::string media = media_type(request.headers); media != "application/json") {
        co_return net::text_response(
            415, fmt::format("unsupported media type '{}', supported: [application/json]", media));
      }
    }
    auto telemetry = read(endpoint->work, request, admitted->body);
    if (!telemetry) co_return refuse_body(endpoint->work, telemetry.error());
    const auto refusal = co_await forwarder_->take_converted(
        endpoint->signal, *std::move(telemetry), admitted->client, "http", request.stop);
    if (refusal) {
      co_return net::text_response(refusal->is_permanent ? 400 : 503, refusal->message);
    }
    co_return accepted(endpoint->work, request.path);
  }

 private:
  bool is_proxy() const { return arguments_.intake && arguments_.intake->behavior == "proxy"; }

  // Returns the information that a tracer requests before it sends.
  std::string info() const {
    std::string paths = R"("/")";
    for (const Endpoint& endpoint : endpoints)
      if (forwarder_->has(endpoint.signal)) paths += fmt::format(R"(,"{}")", endpoint.path);
    return fmt::format(
        R"({{"version":"datadogreceiver-alloy-{}","endpoints":[{}],"client_drop_p0s":false,)"
        R"("span_meta_structs":false,"long_running_spans":false,"config":null}})",
        version_, paths);
  }

  Result<otlp::Part> read(Work work, const net::ServerRequest& request, std::string_view body) {
    const Tracer tracer{.language = request.headers.get("Datadog-Meta-Lang"),
                        .version = request.headers.get("Datadog-Meta-Tracer-Version")};
    if (work == Work::traces) return read_traces(request, tracer, body);
    if (work == Work::logs) return read_logs(body, clock_.wall(), arguments_.decode_json_message);
    if (work == Work::stats) return read_stats(body, tracer);
    if (work == Work::agent_stats) return read_agent_stats(body, tracer);
    MetricWriter writer(series_times_, version_, body.size());
    const bool is_json = media_type(request.headers) == "application/json";
    TRY(work == Work::series_v1   ? read_series_v1(body, writer)
        : work == Work::series_v3 ? read_series_v3(body, writer)
        : work == Work::checks    ? read_check_runs(body, writer)
        : work == Work::sketches  ? read_sketches(body, writer)
        : is_json                 ? read_series_v2_json(body, writer)
                                  : read_series_v2(body, writer));
    return writer.build();
  }

  Result<otlp::Part> read_traces(const net::ServerRequest& request, const Tracer& tracer,
                                 std::string_view body) {
    SpanWriter writer(upper_halves_, body.size());
    if (request.path.starts_with("/api/v0.2")) {
      TRY(const auto payloads, read_agent_payload(body, writer.scratch()));
      for (const TracerPayload& payload : payloads)
        writer.add(payload, tracer.version, tracer.language);
      return writer.build();
    }
    if (request.path.starts_with("/v0.7")) {
      TRY(const TracerPayload payload, read_packed_payload(body, writer.scratch()));
      writer.add(payload, tracer.version, tracer.language);
      return writer.build();
    }
    const std::string media = media_type(request.headers);
    const bool is_other = media != "application/msgpack" && !media.empty();
    const bool is_json =
        media.empty() || media.ends_with("/json") || (is_other && trim(body).starts_with('['));
    TRY(TracerPayload payload, request.path.starts_with("/v0.5")
                                   ? read_dictionary_traces(body, writer.scratch())
                               : is_json ? read_json_traces(body, writer.scratch())
                                         : read_packed_traces(body, writer.scratch()));
    // In this format, only the HTTP headers identify the tracer.
    payload.language = tracer.language;
    payload.language_version = request.headers.get("Datadog-Meta-Lang-Version");
    payload.tracer_version = tracer.version;
    payload.container_id = request.headers.get("Datadog-Container-ID");
    for (const Chunk& chunk : payload.chunks)
      for (const DatadogSpan& span : chunk.spans)
        if (payload.version.empty()) payload.version = span.tag("version");
    writer.add(payload, tracer.version, tracer.language);
    return writer.build();
  }

  net::ServerResponse refuse_body(Work work, const Error& error) const {
    logger_.error("a request can't be read", {{"err", error.message()}});
    if (work == Work::traces) return net::text_response(400, "Unable to unmarshal reqs");
    if (work == Work::logs) return net::text_response(400, "unable to unmarshal logs");
    return net::text_response(400, error.message());
  }

  // Each endpoint has an answer of its own, which clients compare.
  static net::ServerResponse accepted(Work work, std::string_view path) {
    if (work == Work::series_v1 || work == Work::checks)
      return json_answer(202, "{\"status\":\"ok\"}\n");
    if (work == Work::series_v2 || work == Work::series_v3 || work == Work::logs)
      return json_answer(202, "{\"errors\":[]}\n");
    if (work == Work::sketches) return {.status = 202, .body = "OK"};
    const bool has_rates = path.starts_with("/v0.") && !path.starts_with("/v0.3");
    if (work == Work::traces && has_rates) return json_answer(200, "{}");
    return {.status = 200, .body = "OK"};
  }

  // An agent's notes about its host go to Datadog itself, with our key.
  Task<net::ServerResponse> pass_on(const net::ServerRequest& request, std::string_view body) {
    static const ApiArguments none;
    const ApiArguments& api = arguments_.intake->proxy ? arguments_.intake->proxy->api : none;
    const std::string& key = api.key.value;
    net::Headers headers = {{"Dd-Api-Key", key}};
    if (const std::string_view media = request.headers.get("Content-Type"); !media.empty())
      headers.add("Content-Type", std::string(media));
    const auto client = net::HttpClient::create(executor_, {});
    if (!client) co_return net::text_response(502, "Bad Gateway");
    const auto response = co_await (*client)->fetch(
        {.method = request.method,
         .url = fmt::format("https://api.{}{}?api_key={}",
                            api.site.empty() ? "datadoghq.com" : api.site, request.path, key),
         .headers = std::move(headers),
         .body = body},
        request.stop);
    if (response && response->status == 403 && api.fail_on_invalid_key)
      logger_.error("Datadog refuses the API key of the intake", {{"site", api.site}});
    if (response) co_return net::ServerResponse{.status = response->status, .body = response->body};
    logger_.error("can't pass on an agent's notes", {{"err", "Datadog doesn't answer"}});
    co_return net::ServerResponse{.status = 502};
  }

  const std::shared_ptr<Forwarder> forwarder_;
  const Arguments arguments_;
  Clock& clock_;
  const Logger logger_;
  const AnyExecutor executor_;
  std::string version_;
  UpperHalves upper_halves_;
  SeriesTimes series_times_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_datadog

namespace alloy {

extern constexpr ComponentType otelcol_receiver_datadog = {
    .name = "otelcol.receiver.datadog",
    .doc = "Receives telemetry from Datadog's tracers and agents.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_datadog::Arguments>,
    .create = create<otelcol::HttpReceiver<otelcol::receiver_datadog::DatadogService>>,
};

}  // namespace alloy
