#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_forward;

namespace otelcol {

TEST_CASE("otelcol.connector.forward passes telemetry on") {
  TestProcessor forward(otelcol_connector_forward, "");
  CHECK(forward
            .passed(otlp::Signal::metrics,
                    metrics_json(R"({"name":"a","gauge":{"dataPoints":[{"asInt":"7"}]}})"))
            .contains(R"("asInt":"7")"));
}

}  // namespace otelcol
}  // namespace alloy
