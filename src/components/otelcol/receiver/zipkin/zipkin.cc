// otelcol.receiver.zipkin takes spans of Zipkin's clients.
#include "components/otelcol/receiver/zipkin/formats.h"
#include "components/otelcol/shared/receiving/http_receiver.h"

namespace alloy::otelcol::receiver_zipkin {
namespace {

struct Arguments {
  bool parse_string_tags = false;
  HttpServerArguments server = {.endpoint = "0.0.0.0:9411"};
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::parse_string_tags>(
            "parse_string_tags", "Whether tags that look like numbers or booleans are converted."),
        inlined<&T::server>(),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the spans."));
  }
  bool operator==(const Arguments&) const = default;
};

class SpanService final : public HttpService {
 public:
  using Arguments = receiver_zipkin::Arguments;
  static constexpr std::string_view type = "zipkin";

  SpanService(const Options& options, std::shared_ptr<Forwarder> forwarder,
              const Arguments& arguments)
      : HttpService(arguments.server),
        forwarder_(std::move(forwarder)),
        clock_(options.clock),
        tags_(arguments.parse_string_tags ? TagTypes::parsed : TagTypes::text) {}

  Task<net::ServerResponse> answer(const net::ServerRequest& request) override {
    auto admitted = co_await gate().admit(request);
    if (!admitted) co_return std::move(admitted).error();
    const std::string media = media_type(request.headers);
    std::string_view transport;
    auto spans = read(request.path, media, admitted->body, transport);
    if (!spans) co_return net::text_response(400, spans.error().message());
    const auto refusal = co_await forwarder_->take_converted(
        otlp::Signal::traces, *std::move(spans), admitted->client, transport, request.stop);
    if (!refusal) co_return net::ServerResponse{.status = 202};
    // Grafana Alloy's answers are JSON texts.
    co_return refusal->is_permanent
        ? net::ServerResponse{.status = 400, .body = "\"Bad Request\""}
        : net::ServerResponse{.status = 500, .body = "\"Internal Server Error\""};
  }

 private:
  // The path says which version it is, the media type which encoding.
  Result<otlp::Part> read(std::string_view path, std::string_view media, std::string_view body,
                          std::string_view& transport) const {
    if (path.contains("api/v1/spans")) {
      if (media == "application/x-thrift") {
        transport = "http_v1_thrift";
        return read_v1_thrift(body);
      }
      transport = "http_v1_json";
      return read_v1_json(body, tags_,
                          static_cast<uint64_t>(clock_.wall().time_since_epoch().count()));
    }
    if (media == "application/x-protobuf") {
      transport = "http_v2_proto";
      return read_v2_protobuf(body, tags_);
    }
    transport = "http_v2_json";
    return read_v2_json(body, tags_);
  }

  const std::shared_ptr<Forwarder> forwarder_;
  Clock& clock_;
  const TagTypes tags_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_zipkin

namespace alloy {

extern constexpr ComponentType otelcol_receiver_zipkin = {
    .name = "otelcol.receiver.zipkin",
    .doc = "Receives spans from Zipkin's clients.",
    .stability = Stability::generally_available,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_zipkin::Arguments>,
    .create = create<otelcol::HttpReceiver<otelcol::receiver_zipkin::SpanService>>,
};

}  // namespace alloy
