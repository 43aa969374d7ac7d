// otelcol.exporter.prometheus_endpoint keeps the newest value of each series for Prometheus to
// scrape.
#include "components/otelcol/exporter/prometheus/converter.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/data_error.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "components/otelcol/shared/serving/page_server.h"
#include "services/http/metrics_endpoint.h"
#include "signals/otlp/batch_cost.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

struct Arguments {
  PageServerArguments server;
  std::string name_space;
  std::map<std::string, std::string> const_labels;
  Duration metric_expiration = 5min;
  bool add_metric_suffixes = true;
  bool resource_to_telemetry_conversion = false;
  bool send_timestamps = false;
  bool enable_open_metrics = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::name_space>("namespace",
                                 "Prefix of all names, to which an underscore is added."),
        optional<&T::const_labels>("const_labels", "Labels of all series."),
        optional<&T::metric_expiration>("metric_expiration",
                                        "How long a series is served after its last value."),
        optional<&T::add_metric_suffixes>("add_metric_suffixes",
                                          "Whether to append the unit and `total` to names."),
        optional<&T::resource_to_telemetry_conversion>(
            "resource_to_telemetry_conversion", "Whether resource attributes become labels."),
        optional<&T::send_timestamps>("send_timestamps", "Whether samples have their own time.")
            .ignored("Samples always get the time of the scrape."),
        optional<&T::enable_open_metrics>("enable_open_metrics", "Whether to offer OpenMetrics.")
            .ignored("Only text and protobuf are offered, without exemplars."));
  }
  Result<> validate() const {
    if (metric_expiration > 0s) return {};
    return fail("metric_expiration must be greater than 0", ErrorKind::invalid);
  }
  bool operator==(const Arguments&) const = default;
};

class Input final : public ExportedReceiver<otlp::Batch> {
 public:
  explicit Input(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        store_(options.services.get<SeriesStore>()),
        metrics_(options.metrics),
        served_(store_, options.clock),
        taken_(options.metrics.counter("otelcol_exporter_prometheus_endpoint_points_total",
                                       "Data points that were taken to be served.",
                                       flow::out(flow::metrics))),
        dropped_(
            options.metrics.counter("otelcol_exporter_prometheus_endpoint_dropped_points_total",
                                    "Deltas and exponential histograms, which can't be served.",
                                    flow::lost(flow::metrics, "unsupported"))) {}

  void configure(const Arguments& arguments) {
    conversion_.set(
        std::make_shared<const exporter_prometheus::Arguments>(exporter_prometheus::Arguments{
            .add_metric_suffixes = arguments.add_metric_suffixes,
            .resource_to_telemetry_conversion = arguments.resource_to_telemetry_conversion,
            .honor_metadata = true}));
    ServedSeries::Settings settings{.expiration = arguments.metric_expiration};
    if (!arguments.name_space.empty())
      settings.prefix = exporter_prometheus::label_name(arguments.name_space) + "_";
    for (const auto& [name, value] : arguments.const_labels)
      settings.labels[exporter_prometheus::label_name(name)] = value;
    served_.configure(std::move(settings));
  }
  ServedSeries& served() { return served_; }

 private:
  Result<> take(const otlp::Batch& batch) override {
    const auto taken = convert(batch);
    if (taken) return {};
    return count_rejection(metrics_, batch.signal, batch.items, taken.error());
  }

  Result<> convert(const otlp::Batch& batch) {
    if (batch.signal != otlp::Signal::metrics)
      return data_error(batch, "telemetry type is not supported");
    TRY(otlp::check_cost(batch));
    const auto conversion = conversion_.get();
    Scratch scratch;
    const otlp::Lazy<otlp::Telemetry<otlp::Metric>> metrics(batch.encoded, scratch);
    exporter_prometheus::Converter converter(store_, *conversion,
                                             otlp::RequestBudget(batch.encoded.size()));
    TRY(converter.add(metrics.read()));
    const size_t dropped =
        converter.dropped() + served_.add(converter.samples(), converter.metadata());
    dropped_.add(static_cast<double>(dropped));
    taken_.add(static_cast<double>(batch.items - std::min(dropped, batch.items)));
    return {};
  }

  SeriesStore& store_;
  MetricRegistry& metrics_;
  ServedSeries served_;
  Current<exporter_prometheus::Arguments> conversion_;
  Counter& taken_;
  Counter& dropped_;
};

Task<net::ServerResponse> answer_scrape(std::shared_ptr<Input> input, net::ServerRequest request) {
  if (request.path != "/metrics") co_return page_not_found();
  co_return metrics_response(input->served(), request.headers);
}

class Endpoint final : public AwaitingComponentWith<Arguments, ConsumerExports> {
 public:
  explicit Endpoint(Options options)
      : AwaitingComponentWith(std::move(options)),
        input_(std::make_shared<Input>(this->options())),
        server_(this->options()) {}
  ~Endpoint() override {
    input_->close();
    input_->served().clear();  // Others may keep the input for longer than the series exist.
  }

  Task<Result<>> update(Arguments arguments) override {
    const net::Handler handler = [input = input_](net::ServerRequest request) {
      return answer_scrape(input, std::move(request));
    };
    CO_TRY(co_await server_.update(arguments.server, handler));
    input_->configure(arguments);
    set_exports({.input = input_});
    co_return Result<>();
  }
  Task<> run(StopToken stop) override { return server_.run(std::move(stop)); }

 private:
  const std::shared_ptr<Input> input_;
  PageServer server_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_prometheus_endpoint

namespace alloy {

extern constexpr ComponentType otelcol_exporter_prometheus_endpoint = {
    .name = "otelcol.exporter.prometheus_endpoint",
    .doc = "Serves OpenTelemetry metrics for Prometheus to scrape.",
    .stability = Stability::experimental,
    .arguments = &schema_of<otelcol::exporter_prometheus_endpoint::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_prometheus_endpoint::Endpoint>,
};

}  // namespace alloy
