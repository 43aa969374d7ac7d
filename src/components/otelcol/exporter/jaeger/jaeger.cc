// otelcol.exporter.jaeger sends spans to the gRPC API that Jaeger had before it took OTLP.
#include "components/otelcol/exporter/jaeger/post_spans.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/grpc_sender.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"

namespace alloy::otelcol::exporter_jaeger {
namespace {

struct Arguments {
  Duration timeout = 5s;
  GrpcClientArguments client;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::timeout>("timeout", "Timeout for a call."),
                  required_block<&T::client>("client", "gRPC client for Jaeger's collector."),
                  block<&T::sending_queue>("sending_queue", "Queue of unsent spans."),
                  block<&T::retry_on_failure>("retry_on_failure", "Retries of failed calls."));
  }
  bool operator==(const Arguments&) const = default;
};

class JaegerSender final : public PieceWriter {
 public:
  explicit JaegerSender(std::shared_ptr<RequestSender> caller) : caller_(std::move(caller)) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    return send(piece, to_post_spans(piece.encoded, budget), stop);
  }

  otlp::ClientKeys client_keys() const override { return caller_->client_keys(); }

 private:
  Sending send(ExportRequest request, std::vector<otlp::Part> calls, StopToken stop) {
    while (*request.parts_sent < calls.size()) {
      const otlp::Part& call = calls[*request.parts_sent];
      const auto refusal = co_await caller_->send(
          {.signal = request.signal, .encoded = call.encoded, .client = request.client}, stop);
      if (!request.is_done_with_part(call.items, refusal)) co_return refusal;
    }
    co_return std::nullopt;
  }

  const std::shared_ptr<RequestSender> caller_;
};

class JaegerExporter final : public ExporterComponent<Arguments> {
 public:
  explicit JaegerExporter(Options options) : ExporterComponent(std::move(options), "jaeger") {
    input().take_only({otlp::Signal::traces});
  }

 private:
  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    const MetricLabels server = server_labels_of(arguments.client.endpoint);
    if (server != server_) calls_->forget(std::exchange(server_, server));
    TRY(auto caller, make_grpc_sender({.endpoint = arguments.client.endpoint,
                                       .client = arguments.client.settings,
                                       .timeout = arguments.timeout,
                                       .calls = calls_,
                                       .method = post_spans_method},
                                      options()));
    return BoundedSender::writing(std::make_shared<JaegerSender>(std::move(caller)));
  }

  const std::shared_ptr<ClientCalls> calls_ = std::make_shared<ClientCalls>(options().metrics);
  MetricLabels server_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_jaeger

namespace alloy {

extern constexpr ComponentType otelcol_exporter_jaeger = {
    .name = "otelcol.exporter.jaeger",
    .doc = "Sends spans to Jaeger's own gRPC API.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_jaeger::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_jaeger::JaegerExporter>,
};

}  // namespace alloy
