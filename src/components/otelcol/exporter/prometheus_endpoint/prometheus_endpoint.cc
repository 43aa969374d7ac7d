// otelcol.exporter.prometheus_endpoint keeps the newest value of each series for Prometheus to
// scrape.
#include "component/refuses_clients.h"
#include "components/otelcol/exporter/prometheus_endpoint/page.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/data_error.h"
#include "components/otelcol/shared/processing/item_counts.h"
#include "components/otelcol/shared/serving/page_server.h"
#include "components/shared/cache_sweeps.h"
#include "services/http/metrics_endpoint.h"
#include "services/http/served_page.h"
#include "signals/otlp/batch_cost.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

enum class Strategy : unsigned char { escaped_suffixes, escaped, suffixes, none };
constexpr auto enum_names(Strategy) {
  return std::array{EnumName{Strategy::escaped_suffixes, "UnderscoreEscapingWithSuffixes"},
                    EnumName{Strategy::escaped, "UnderscoreEscapingWithoutSuffixes"},
                    EnumName{Strategy::suffixes, "NoUTF8EscapingWithSuffixes"},
                    EnumName{Strategy::none, "NoTranslation"}};
}

struct Arguments {
  PageServerArguments server;
  std::string name_space;
  std::map<std::string, std::string> const_labels;
  Duration metric_expiration = 5min;
  bool add_metric_suffixes = true;
  std::optional<Strategy> translation_strategy;
  bool resource_to_telemetry_conversion = false;
  bool exclude_service_attributes = false;
  bool without_scope_info = false;
  bool send_timestamps = false;
  bool enable_open_metrics = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::name_space>("namespace",
                                 "Prefix of all names, to which an underscore is added."),
        optional<&T::const_labels>("const_labels", "Labels of all series but `target_info`."),
        optional<&T::metric_expiration>("metric_expiration",
                                        "How long a series is served after its last value."),
        optional<&T::add_metric_suffixes>("add_metric_suffixes",
                                          "Whether to append the unit and `total` to names."),
        optional<&T::translation_strategy>(
            "translation_strategy",
            "Replaces `add_metric_suffixes`: `UnderscoreEscapingWithSuffixes`, "
            "`UnderscoreEscapingWithoutSuffixes`, `NoUTF8EscapingWithSuffixes` or "
            "`NoTranslation`."),
        optional<&T::resource_to_telemetry_conversion>(
            "resource_to_telemetry_conversion", "Whether resource attributes become labels."),
        optional<&T::exclude_service_attributes>(
            "exclude_service_attributes",
            "Whether that conversion leaves out the attributes that `job` and `instance` show."),
        optional<&T::without_scope_info>("without_scope_info",
                                         "Whether to leave out the labels `otel_scope_*`."),
        optional<&T::send_timestamps>("send_timestamps", "Whether samples have their own time."),
        optional<&T::enable_open_metrics>("enable_open_metrics", "Whether to offer OpenMetrics."));
  }
  Result<> validate() const {
    if (metric_expiration <= 0s)
      return fail("metric_expiration must be greater than 0", ErrorKind::invalid);
    for (const auto& [name, value] : const_labels) {
      if (naming().label_name(name).empty())
        return fail("const_labels: " + quote(name) + " can't be a label", ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;

  Naming naming() const {
    using enum Strategy;
    const Strategy strategy =
        translation_strategy.value_or(add_metric_suffixes ? escaped_suffixes : escaped);
    return {.name_space = name_space,
            .adds_suffixes = strategy == escaped_suffixes || strategy == suffixes,
            .keeps_characters = strategy == suffixes || strategy == none};
  }
  Labelling labelling() const {
    return {.naming = naming(),
            .const_labels = const_labels,
            .has_scope_labels = !without_scope_info,
            .has_resource_labels = resource_to_telemetry_conversion,
            .excludes_service_attributes = exclude_service_attributes};
  }
};

class Input final : public ExportedReceiver<otlp::Batch> {
 public:
  explicit Input(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"),
        metrics_(options.metrics),
        logger_(options.logger),
        limits_(OutputLimits::of(options.services)),
        served_(options.clock, limits_, options.services.find<MemoryBudget>()),
        taken_(options.metrics.counter("otelcol_exporter_prometheus_endpoint_points_total",
                                       "Data points that were taken to be served.",
                                       flow::out(flow::metrics))),
        sweeps_(sweep_when_tight(options, [this] { served_.sweep(); })) {}

  void configure(const Arguments& arguments) {
    served_.set_expiration(arguments.metric_expiration);
    const auto former = labelling_.get();
    if (former && *former == arguments.labelling()) return;
    labelling_.set(std::make_shared<const Labelling>(arguments.labelling()));
    served_.clear();  // Otherwise queries would count each series twice, with old and new labels.
  }
  ServedSeries& served() { return served_; }
  // Limits concurrent scrapes, as each holds memory until it is read. Returns null at the limit.
  std::shared_ptr<void> take_scrape_place() const {
    constexpr int64_t scrapes_max = 16;
    std::shared_ptr<void> place = scrape_places_;
    return place.use_count() <= scrapes_max + 1 ? place : nullptr;
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    const auto taken = keep(batch);
    if (taken) return {};
    return count_rejection(metrics_, batch.signal, batch.items, taken.error());
  }

  Result<> keep(const otlp::Batch& batch) {
    if (batch.signal != otlp::Signal::metrics)
      return data_error(batch, "telemetry type is not supported");
    TRY(otlp::check_cost(batch));
    ServedSeries::Dropped points;
    const auto serve = [&](ReadMetric piece) { served_.add(std::move(piece), points); };
    TRY(ReadRequest read, read_points(batch, *labelling_.get(),
                                      limits_.budget_to_convert(batch.encoded.size()), serve));
    ServedSeries::Dropped descriptions;  // Drops of target_info don't count as points of the batch.
    served_.add(std::move(read.target_info), descriptions);
    const size_t dropped =
        count_dropped("delta", read.deltas) + count_dropped("invalid", read.invalid) +
        count_dropped("type_conflict", points.type_conflict) +
        count_dropped("too_large", points.too_large) + count_dropped("page_full", points.page_full);
    if (points.page_full > 0)
      logger_.warn("new series are dropped, because the page or the memory is full");
    taken_.add(static_cast<double>(batch.items - std::min(dropped, batch.items)));
    return {};
  }

  size_t count_dropped(const char* reason, size_t points) {
    if (points == 0) return 0;
    metrics_
        .counter("otelcol_exporter_prometheus_endpoint_dropped_points_total",
                 "Data points that can't be served.", flow::lost(flow::metrics),
                 {{"reason", reason}})
        .add(static_cast<double>(points));
    return points;
  }

  MetricRegistry& metrics_;
  const Logger logger_;
  const OutputLimits limits_;
  ServedSeries served_;
  Current<Labelling> labelling_;
  Counter& taken_;
  const std::shared_ptr<void> scrape_places_ = std::make_shared<char>();
  const std::shared_ptr<void> sweeps_;
};

Task<net::ServerResponse> answer_scrape(std::shared_ptr<Input> input, Arguments arguments,
                                        net::ServerRequest request) {
  if (request.path != "/metrics") co_return page_not_found();
  std::shared_ptr<void> place = input->take_scrape_place();
  if (place == nullptr) co_return net::text_response(503, "too many scrapes at a time");
  auto [format, content_type] = accepted_metrics_format(
      request.headers.get("Accept"),
      arguments.enable_open_metrics ? OpenMetrics::offered : OpenMetrics::not_offered);
  const PageStyle style{.is_protobuf = format == MetricsFormat::protobuf,
                        .is_open_metrics = format == MetricsFormat::open_metrics,
                        .has_timestamps = arguments.send_timestamps,
                        .escapes_names = !content_type.ends_with("allow-utf-8")};
  // The content type ends with the scraper's escaping scheme, but only underscores are supported.
  if (style.escapes_names)
    content_type = content_type.substr(0, content_type.rfind('=')) + "=underscores";
  const size_t kept_bytes = input->served().prepare_scrape();
  const auto page = std::make_shared<Page>(input->served(), style);
  const auto next = [input, page, place, has_begun = false]() mutable {
    return std::exchange(has_begun, true) && page->is_done() ? "" : page->next_piece();
  };
  co_return answer_in_pieces(content_type, next, kept_bytes);
}

class Endpoint final : public AwaitingComponentWith<Arguments, ConsumerExports>,
                       public RefusesClients {
 public:
  explicit Endpoint(Options options)
      : AwaitingComponentWith(std::move(options)),
        input_(std::make_shared<Input>(this->options())),
        server_(this->options()) {}
  ~Endpoint() override { input_->close(); }

  Task<Result<>> update(Arguments arguments) override {
    const net::Handler handler = [input = input_, arguments](net::ServerRequest request) {
      return answer_scrape(input, arguments, std::move(request));
    };
    CO_TRY(co_await server_.update(arguments.server, handler));
    input_->configure(arguments);
    set_exports({.input = input_});
    co_return Result<>();
  }
  Task<> run(StopToken stop) override { return server_.run(std::move(stop)); }
  void refuse_clients() override { server_.refuse_clients(); }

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
    .is_ours = true,
    .arguments = &schema_of<otelcol::exporter_prometheus_endpoint::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_prometheus_endpoint::Endpoint>,
};

}  // namespace alloy
