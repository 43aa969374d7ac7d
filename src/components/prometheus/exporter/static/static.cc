// prometheus.exporter.static exposes metrics that stand in the configuration.
#include "base/error_context.h"
#include "components/prometheus/exporter/static/metric_text.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/formats.h"

namespace alloy::prometheus::exporter_static {
namespace {

struct Arguments {
  std::string text;

  static constexpr auto schema() {
    return fields(required<&Arguments::text>("text", "Metrics in the Prometheus text format."));
  }
  Result<> validate() const {
    TRY(with_context(tidy_metric_text(text), "failed to parse prom text"));
    return {};
  }
};

class Static final : public MetricsHandler {
 public:
  explicit Static(std::string text) : text_(std::move(text)) {}

  Task<net::ServerResponse> answer(net::ServerRequest request) override {
    co_return answer_with_metrics(request.headers, text_, OpenMetrics::offered);
  }

 private:
  const std::string text_;
};

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(std::string text, tidy_metric_text(arguments.text));
  return Exporter{.instance = options.global_id(),
                  .source = std::make_shared<Static>(std::move(text))};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_static

namespace alloy {

extern constexpr ComponentType prometheus_exporter_static =
    exporter_type<prometheus::exporter_static::Arguments, prometheus::exporter_static::make>(
        "prometheus.exporter.static", "Exports metrics from a text in the configuration.",
        Stability::experimental);

}  // namespace alloy
