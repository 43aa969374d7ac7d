// prometheus.exporter.self exposes the program's own metrics to other components.
#include "components/shared/exporter/exporter.h"
#include "services/self_metrics.h"

namespace alloy::prometheus::exporter_self {
namespace {

struct Arguments {
  static constexpr auto schema() { return fields(); }
};

class PageSink final : public MetricSink {
 public:
  explicit PageSink(Metrics& out) : out_(out) {}
  void add(const MetricView& metric) override { out_.add(metric); }

 private:
  Metrics& out_;
};

class Self final : public MetricsSource {
 public:
  explicit Self(const SelfMetrics& metrics) : metrics_(metrics) {}

  Task<Result<>> collect(Scrape, Metrics* out) override {
    PageSink sink(*out);
    metrics_.write(sink);
    co_return Result<>();
  }

 private:
  const SelfMetrics& metrics_;
};

Result<Exporter> make(Arguments, const Options& options) {
  const auto* metrics = options.services.find<SelfMetrics>();
  if (metrics == nullptr) return fail("the program runs without an HTTP server");
  return Exporter{.instance = host_name(), .source = std::make_shared<Self>(*metrics)};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_self

namespace alloy {

extern constexpr ComponentType prometheus_exporter_self =
    exporter_type<prometheus::exporter_self::Arguments, prometheus::exporter_self::make>(
        "prometheus.exporter.self", "Exports this program's own metrics.");

}  // namespace alloy
