// otelcol.exporter.nop discards telemetry.
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/converter_component.h"
#include "components/otelcol/shared/processing/flow_signal.h"

namespace alloy::otelcol::exporter_nop {
namespace {

struct Arguments {
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    return fields(block<&Arguments::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

class Discarder final : public ExportedReceiver<otlp::Batch> {
 public:
  explicit Discarder(const Options& options)
      : ExportedReceiver(options.global_id() + ".input"), metrics_(options.metrics) {}

  void configure(const Arguments& /*arguments*/) {}

 private:
  Result<> take(const otlp::Batch& batch) override {
    const std::string name =
        "otelcol_exporter_nop_discarded_" + std::string(items_name_of(batch.signal)) + "_total";
    metrics_
        .counter(name, "Items that were discarded.",
                 flow::left_out(flow_signal_of(batch.signal), "nop"))
        .add(static_cast<double>(batch.items));
    return {};
  }

  MetricRegistry& metrics_;
};

}  // namespace
}  // namespace alloy::otelcol::exporter_nop

namespace alloy {

extern constexpr ComponentType otelcol_exporter_nop = {
    .name = "otelcol.exporter.nop",
    .doc = "Discards telemetry.",
    .stability = Stability::experimental,
    .is_ours = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::exporter_nop::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<
        otelcol::ConverterComponent<otelcol::exporter_nop::Discarder,
                                    otelcol::exporter_nop::Arguments, otelcol::ConsumerExports>>,
};

}  // namespace alloy
