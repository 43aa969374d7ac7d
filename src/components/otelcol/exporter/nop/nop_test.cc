#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_exporter_nop;

namespace otelcol {

TEST_CASE("otelcol.exporter.nop takes everything and counts it") {
  ComponentHarness harness(otelcol_exporter_nop);
  REQUIRE(harness.update(""));
  const std::string line = encode_log("a");
  CHECK(harness.exports<ConsumerExports>()->input->receive(
      {.signal = otlp::Signal::logs, .encoded = line, .items = 1}));
  CHECK(harness.metric("otelcol_exporter_nop_discarded_log_records_total") == 1);
}

}  // namespace otelcol
}  // namespace alloy
