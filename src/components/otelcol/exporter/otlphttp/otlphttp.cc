// otelcol.exporter.otlphttp sends telemetry as OTLP over HTTP.
#include <fmt/format.h>

#include "components/otelcol/shared/batches/resource_order.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "components/otelcol/shared/exporting/otlp_json_text.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "net/url.h"
#include "services/cost/tenant.h"

namespace alloy::otelcol::exporter_otlphttp {
namespace {

struct Arguments {
  HttpClientArguments client;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  std::optional<DebugMetricsArguments> debug_metrics;
  std::string traces_endpoint;
  std::string metrics_endpoint;
  std::string logs_endpoint;
  std::string encoding = "proto";

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required_block<&T::client>("client", "HTTP client for the server."),
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."),
        optional<&T::traces_endpoint>("traces_endpoint",
                                      "URL for traces; by default, the endpoint with /v1/traces."),
        optional<&T::metrics_endpoint>(
            "metrics_endpoint", "URL for metrics; by default, the endpoint with /v1/metrics."),
        optional<&T::logs_endpoint>("logs_endpoint",
                                    "URL for logs; by default, the endpoint with /v1/logs."),
        optional<&T::encoding>("encoding", "proto or json."));
  }
  Result<> validate() const {
    if (client.endpoint.empty() && traces_endpoint.empty() && metrics_endpoint.empty() &&
        logs_endpoint.empty()) {
      return fail("at least one endpoint must be specified", ErrorKind::invalid);
    }
    if (encoding == "proto" || encoding == "json") return {};
    return fail("invalid encoding type " + encoding, ErrorKind::invalid);
  }
  bool operator==(const Arguments&) const = default;

  std::string url(otlp::Signal signal) const {
    const std::string& own = signal == otlp::Signal::traces    ? traces_endpoint
                             : signal == otlp::Signal::metrics ? metrics_endpoint
                                                               : logs_endpoint;
    if (!own.empty()) return own;
    return fmt::format("{}{}v1/{}", client.endpoint, client.endpoint.ends_with('/') ? "" : "/",
                       otlp::name_of(signal));
  }
};

// Passes protobuf on as a RequestSender, and writes JSON as a PieceWriter.
class HttpSender final : public RequestSender, public PieceWriter, public cost::ConfiguredTenant {
 public:
  HttpSender(std::unique_ptr<HttpPoster> poster, Arguments arguments, const Options& component)
      : ConfiguredTenant(in(arguments.client.headers)),
        poster_(std::move(poster)),
        arguments_(std::move(arguments)),
        is_compressed_(!arguments_.client.content_encoding().value_or("").empty()),
        limits_(OutputLimits::of(component.services)),
        clock_(component.clock),
        logger_(component.logger) {}

  Sending send(ExportRequest request, StopToken stop) override {
    return post(std::move(request), std::nullopt, std::move(stop));
  }

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    std::string memory;
    const net::Pieces body = body_of(piece);
    std::string json = OtlpJsonText(piece.signal, body.joined(memory), limits_).whole();
    budget.take_uncut(json.size());
    return post(piece, std::move(json), std::move(stop));
  }
  bool repeats_resources(otlp::Signal) const override { return false; }
  otlp::ClientKeys client_keys() const override { return poster_->client_keys(); }

 private:
  net::Pieces body_of(const ExportRequest& request) const {
    if (is_compressed_) return with_resources_together(request.encoded);
    return request.encoded;
  }

  Sending post(ExportRequest request, std::optional<std::string> json, StopToken stop) {
    HttpPoster::Post post{.url = arguments_.url(request.signal),
                          .body = json ? net::Pieces(*json) : body_of(request),
                          .content_type = json ? "application/json" : "application/x-protobuf",
                          .client = request.client};
    const std::string url = post.url;
    const auto response = co_await poster_->send(std::move(post), std::move(stop));
    if (!response) co_return refusal_of(response.error());
    if (!response->is_success()) co_return refusal_of(*response, url, clock_.wall());
    co_return judge_partial_success(request, *response, logger_);
  }

  const std::unique_ptr<HttpPoster> poster_;
  const Arguments arguments_;
  const bool is_compressed_;
  const OutputLimits limits_;
  Clock& clock_;
  const Logger logger_;
};

Result<> check_arguments(const Arguments& arguments) {
  if (!net::parse_url(arguments.client.endpoint)) return fail("endpoint must be a valid URL");
  for (const auto& [signal, endpoint] : {std::pair{"traces", &arguments.traces_endpoint},
                                         std::pair{"metrics", &arguments.metrics_endpoint},
                                         std::pair{"logs", &arguments.logs_endpoint}}) {
    if (endpoint->empty() && arguments.client.endpoint.empty()) {
      return fail(fmt::format("either endpoint or {}_endpoint must be specified", signal));
    }
    if (!net::parse_url(*endpoint)) {
      return fail(fmt::format("{}_endpoint must be a valid URL", signal));
    }
  }
  return {};
}

class OtlpHttpExporter final : public ExporterComponent<Arguments> {
 public:
  explicit OtlpHttpExporter(Options options) : ExporterComponent(std::move(options), "otlp_http") {}

 private:
  // Each signal needs a URL, or none is sent.
  Result<> check(const Arguments& arguments) const override { return check_arguments(arguments); }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
    for (const std::string* url :
         {&arguments.traces_endpoint, &arguments.metrics_endpoint, &arguments.logs_endpoint})
      if (!url->empty()) destination.add_url(*url);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(auto poster, HttpPoster::create(arguments.client, options()));
    for (const auto signal : otlp::all_signals) {
      TRY(const auto url, net::parse_url(arguments.url(signal)));
      exporter_metrics().set_server(signal, {{"server_address", url.host_name()},
                                             {"server_port", url.port()},
                                             {"url_path", url.path}});
    }
    const auto sender = std::make_shared<HttpSender>(std::move(poster), arguments, options());
    return arguments.encoding == "json" ? BoundedSender::writing(sender)
                                        : BoundedSender::passing_otlp(sender);
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_otlphttp

namespace alloy {

extern constexpr ComponentType otelcol_exporter_otlphttp = {
    .name = "otelcol.exporter.otlphttp",
    .doc = "Sends telemetry as OTLP over HTTP.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_otlphttp::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_otlphttp::OtlpHttpExporter>,
    .check_start = start_check<otelcol::exporter_otlphttp::Arguments,
                               otelcol::exporter_otlphttp::check_arguments>,
};

}  // namespace alloy
