#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"

namespace alloy {

extern const ComponentType otelcol_processor_batch;

namespace otelcol {

TEST_CASE("otelcol.processor.batch joins what comes before its size or time is reached") {
  ComponentHarness batch(otelcol_processor_batch);
  const auto consumer = std::make_shared<TestConsumer>();
  use_as_output(batch.variables(), consumer);
  const auto updated = batch.update(
      "timeout = \"1h\"\nsend_batch_size = 3\nsend_batch_max_size = 0\noutput {\n logs = [test]\n "
      "}");
  REQUIRE_MESSAGE(updated, updated.error().message());
  batch.start();
  const auto input = batch.exports<ConsumerExports>()->input;
  for (const std::string_view text : {"one", "two", "three"}) {
    const std::string encoded = encode_log(text);
    REQUIRE(input->receive(
        {.signal = otlp::Signal::logs, .encoded = encoded, .items = 1, .delivery = nullptr}));
  }
  REQUIRE(batch.wait_until([&] { return consumer->items() == 3; }));
  const auto taken = consumer->take();
  REQUIRE(taken.size() == 1);
  CHECK(taken[0].find("one") < taken[0].find("two"));
  CHECK(taken[0].find("two") < taken[0].find("three"));
}

}  // namespace otelcol
}  // namespace alloy
