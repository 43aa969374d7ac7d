#include "components/otelcol/shared/testing/test_processor.h"

namespace alloy {

extern const ComponentType otelcol_connector_routing;

namespace otelcol {

TEST_CASE("otelcol.connector.routing gives a batch again only to the route that refused it") {
  ComponentHarness harness(otelcol_connector_routing);
  const auto errors = std::make_shared<TestConsumer>();
  const auto rest = std::make_shared<TestConsumer>();
  harness.variables().set("errors", encapsulate<Consumer>(errors));
  use_as_output(harness.variables(), rest);
  REQUIRE(harness.update(R"(
    route {
      condition = "log.severity_number >= 17"
      output { logs = [errors] }
    }
    output { logs = [test] })"));
  const auto encoded =
      wire::otlp_from_json(otlp::Signal::logs, logs_json(R"({"severityNumber":17},{},{})"));
  REQUIRE(encoded);
  const otlp::Batch batch{.signal = otlp::Signal::logs,
                          .encoded = *encoded,
                          .items = 3,
                          .delivery = Delivery::create([](Delivery::Outcome) {})};
  const auto input = harness.exports<ConsumerExports>()->input;
  errors->set_full(true);
  CHECK_FALSE(input->receive(batch));
  CHECK(rest->items() == 2);
  errors->set_full(false);
  CHECK(input->receive(batch));
  CHECK(errors->items() == 1);
  CHECK(rest->items() == 2);
}

}  // namespace otelcol
}  // namespace alloy
