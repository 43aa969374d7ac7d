// otelcol.exporter.zipkin sends spans to a server with Zipkin's API.
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "net/url.h"
#include "wire/spans/zipkin_body.h"

namespace alloy::otelcol::exporter_zipkin {
namespace {

enum class Format : unsigned char { json, proto };
constexpr auto enum_names(Format) {
  return std::array{EnumName{Format::json, "json"}, EnumName{Format::proto, "proto"}};
}

struct Arguments {
  HttpClientArguments client;
  Format format = Format::json;
  std::string default_service_name = "OTLPResourceNoServiceName";
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required_block<&T::client>("client", "HTTP client for Zipkin's /api/v2/spans."),
                  optional<&T::format>("format", "Encoding of the spans: `json` or `proto`."),
                  optional<&T::default_service_name>("default_service_name",
                                                     "Service of spans whose resource names none."),
                  block<&T::sending_queue>("sending_queue", "Queue of unsent spans."),
                  block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."));
  }
  bool operator==(const Arguments&) const = default;
};

class ZipkinSender final : public PieceWriter {
 public:
  ZipkinSender(std::unique_ptr<HttpPoster> poster, const Arguments& arguments, Clock& clock)
      : poster_(std::move(poster)),
        url_(arguments.client.endpoint),
        format_(arguments.format),
        default_service_(arguments.default_service_name),
        clock_(clock) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    OutputText body(budget);
    const size_t without_id = wire::write_zipkin_body(
        piece.encoded, format_ == Format::json ? wire::ZipkinForm::json : wire::ZipkinForm::proto,
        [&](std::string_view text) { return body.add(text); }, default_service_);
    return send(piece, body.take(), without_id, stop);
  }

  otlp::ClientKeys client_keys() const override { return poster_->client_keys(); }

 private:
  Sending send(ExportRequest request, std::string body, size_t without_id, StopToken stop) {
    const std::string type =
        format_ == Format::json ? "application/json" : "application/x-protobuf";
    const auto response = co_await poster_->send(
        {.url = url_, .body = body, .content_type = type, .client = request.client},
        std::move(stop));
    if (!response) co_return refusal_of(response.error());
    if (!response->is_success()) {
      // OTLP's rules don't hold here: Zipkin answers 500 while its storage is down.
      Refusal refusal = refusal_of(*response, url_, clock_.wall());
      refusal.is_permanent = response->status == 400 || refusal.is_too_large;
      co_return refusal;
    }
    request.is_done_with_part(request.items - without_id, std::nullopt);
    request.left_out->add(without_id, "the spans have no id");
    co_return std::nullopt;
  }

  const std::unique_ptr<HttpPoster> poster_;
  const std::string url_;
  const Format format_;
  const std::string default_service_;
  Clock& clock_;
};

class ZipkinExporter final : public ExporterComponent<Arguments> {
 public:
  explicit ZipkinExporter(Options options) : ExporterComponent(std::move(options), "zipkin") {
    input().take_only({otlp::Signal::traces});
  }

 private:
  Result<> check(const Arguments& arguments) const override {
    if (net::parse_url(arguments.client.endpoint)) return {};
    return fail("endpoint must be a valid URL");
  }

  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    arguments.client.identify(destination);
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(auto poster, HttpPoster::create(arguments.client, options()));
    return BoundedSender::writing(
        std::make_shared<ZipkinSender>(std::move(poster), arguments, clock()));
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_zipkin

namespace alloy {

extern constexpr ComponentType otelcol_exporter_zipkin = {
    .name = "otelcol.exporter.zipkin",
    .doc = "Sends spans to Zipkin.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_zipkin::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_zipkin::ZipkinExporter>,
};

}  // namespace alloy
