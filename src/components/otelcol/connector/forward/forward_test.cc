#include "components/otelcol/shared/testing/test_backend.h"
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

TEST_CASE("a full queue behind a processor grows if its source would hold up another output") {
  TestBackend dead("sending_queue { queue_size = 1 }");
  dead.refuse();
  const auto other = std::make_shared<TestConsumer>();
  ComponentHarness harness(otelcol_connector_forward);
  harness.variables().set("dead", dead.input());
  use_as_output(harness.variables(), other);
  REQUIRE(harness.update("output { logs = [dead, test] }"));
  const std::string encoded = encode_log("x");
  const auto send = [&](bool is_stored) {
    const DeliveryPointer delivery = Delivery::create([](Delivery::Outcome) {});
    if (is_stored) delivery->mark_stored();
    return harness.exports<ConsumerExports>()->input->receive({.signal = otlp::Signal::logs,
                                                               .encoded = encoded,
                                                               .items = 1,
                                                               .delivery = delivery,
                                                               .is_stored = is_stored});
  };
  CHECK(send(true));
  CHECK(send(true));
  CHECK(other->items() == 2);
  CHECK(dead.harness().metric("alloy_exporter_pending_log_records") == 2);
  CHECK(send(false));
  CHECK(other->items() == 3);
  // Data that no output takes can wait.
  other->set_full(true);
  CHECK_FALSE(send(false));
  CHECK_FALSE(send(true));
}

}  // namespace otelcol
}  // namespace alloy
