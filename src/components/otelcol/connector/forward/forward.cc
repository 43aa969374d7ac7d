// otelcol.connector.forward passes telemetry on as it is.
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::connector_forward {
namespace {

struct Arguments {
  OutputArguments output;

  static constexpr auto schema() {
    return fields(
        required_block<&Arguments::output>("output", "Components that receive the telemetry."));
  }
  bool operator==(const Arguments&) const = default;
};

class Forward final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& /*arguments*/) override { return {}; }

 private:
  Result<> take(const otlp::Batch& batch) override {
    return pass(EditedBatch(batch, options().clock));
  }
};

}  // namespace
}  // namespace alloy::otelcol::connector_forward

namespace alloy {

extern constexpr ComponentType otelcol_connector_forward = {
    .name = "otelcol.connector.forward",
    .doc = "Passes telemetry on as it is.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::connector_forward::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::connector_forward::Forward>>,
};

}  // namespace alloy
