// otelcol.exporter.otlp sends telemetry as OTLP by gRPC.
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/grpc_sender.h"

namespace alloy::otelcol::exporter_otlp {
namespace {

struct Arguments {
  Duration timeout = 5s;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;
  std::optional<DebugMetricsArguments> debug_metrics;
  GrpcClientArguments client;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::timeout>("timeout", "Timeout for a call."),
                  block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
                  block<&T::retry_on_failure>("retry_on_failure", "Retries of failed calls."),
                  block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."),
                  required_block<&T::client>("client", "gRPC client for the server."));
  }
  bool operator==(const Arguments&) const = default;
};

class OtlpExporter final : public ExporterComponent<Arguments> {
 public:
  explicit OtlpExporter(Options options) : ExporterComponent(std::move(options), "otlp_grpc") {}

 private:
  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    const MetricLabels server = server_labels_of(arguments.client.endpoint);
    if (server != server_) calls_->forget(std::exchange(server_, server));
    for (const auto signal : otlp::all_signals) {
      exporter_metrics().set_server(signal, server);
    }
    TRY(auto sender, make_grpc_sender({.endpoint = arguments.client.endpoint,
                                       .client = arguments.client.settings,
                                       .timeout = arguments.timeout,
                                       .calls = calls_},
                                      options()));
    return BoundedSender::passing_otlp(std::move(sender));
  }

  const std::shared_ptr<ClientCalls> calls_ = std::make_shared<ClientCalls>(options().metrics);
  MetricLabels server_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_otlp

namespace alloy {

extern constexpr ComponentType otelcol_exporter_otlp = {
    .name = "otelcol.exporter.otlp",
    .doc = "Sends telemetry as OTLP over gRPC.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_otlp::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_otlp::OtlpExporter>,
};

}  // namespace alloy
