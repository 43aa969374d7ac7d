// otelcol.exporter.faro sends log records and spans to a collector of Grafana Faro.
#include "components/otelcol/exporter/faro/payloads.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "components/otelcol/shared/order_of_parts.h"
#include "net/url.h"

namespace alloy::otelcol::exporter_faro {
namespace {

struct Arguments {
  HttpClientArguments client;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required_block<&T::client>("client", "HTTP client for the Faro collector."),
                  block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
                  block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."),
                  block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  Result<> validate() const {
    if (!client.endpoint.empty()) return {};
    return fail("endpoint is required", ErrorKind::invalid);
  }
  bool operator==(const Arguments&) const = default;
};

class FaroSender final : public PieceWriter {
 public:
  FaroSender(std::unique_ptr<HttpPoster> poster, std::string url, Clock& clock)
      : poster_(std::move(poster)), url_(std::move(url)), clock_(clock) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    const auto make = piece.signal == otlp::Signal::traces ? trace_payloads : log_payloads;
    return send(piece, make(piece.encoded, budget), stop);
  }

  bool repeats_resources(otlp::Signal signal) const override {
    return signal == otlp::Signal::logs;
  }
  otlp::ClientKeys client_keys() const override { return poster_->client_keys(); }

 private:
  Sending send(ExportRequest request, FaroPayloads made, StopToken stop) {
    const auto order = order_of_parts(made.payloads, &FaroPayload::json);
    while (*request.parts_sent < made.payloads.size()) {
      const FaroPayload& next = made.payloads[order[*request.parts_sent]];
      const auto refusal = co_await post(&next.json, request.client, stop);
      if (refusal && refusal->is_too_large && *request.parts_sent == 0 && next.items > 1)
        co_return refusal;
      if (!request.is_done_with_part(next.items, refusal)) co_return refusal;
    }
    request.left_out->add_rest(made.refused, "the items are no telemetry of Faro: " + made.problem);
    co_return std::nullopt;
  }

  // Returns nothing if the collector accepted the payload.
  Task<std::optional<Refusal>> post(const std::string* payload, const otlp::ClientContext* client,
                                    StopToken stop) {
    const auto response = co_await poster_->send(
        {.url = url_, .body = *payload, .content_type = "application/json", .client = client},
        std::move(stop));
    if (!response) co_return refusal_of(response.error());
    if (response->is_success()) co_return std::nullopt;
    co_return refusal_of(*response, url_, clock_.wall());
  }

  const std::unique_ptr<HttpPoster> poster_;
  const std::string url_;
  Clock& clock_;
};

Result<> check_arguments(const Arguments& arguments) {
  if (net::parse_url(arguments.client.endpoint)) return {};
  return fail("endpoint must be a valid URL");
}

class FaroExporter final : public ExporterComponent<Arguments> {
 public:
  explicit FaroExporter(Options options) : ExporterComponent(std::move(options), "faro") {
    input().take_only({otlp::Signal::logs, otlp::Signal::traces});
  }

 private:
  Result<> check(const Arguments& arguments) const override { return check_arguments(arguments); }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(auto poster, HttpPoster::create(arguments.client, options()));
    auto sender =
        std::make_shared<FaroSender>(std::move(poster), arguments.client.endpoint, clock());
    return BoundedSender::writing(std::move(sender));
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_faro

namespace alloy {

extern constexpr ComponentType otelcol_exporter_faro = {
    .name = "otelcol.exporter.faro",
    .doc = "Sends log records and spans to a Grafana Faro collector.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_faro::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_faro::FaroExporter>,
    .check_start =
        start_check<otelcol::exporter_faro::Arguments, otelcol::exporter_faro::check_arguments>,
};

}  // namespace alloy
