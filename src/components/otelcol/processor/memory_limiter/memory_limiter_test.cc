#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"

namespace alloy {

extern const ComponentType otelcol_processor_memory_limiter;

namespace otelcol {

TEST_CASE("otelcol.processor.memory_limiter refuses above its limit and passes on below it") {
  ComponentHarness limiter(otelcol_processor_memory_limiter);
  const auto consumer = std::make_shared<TestConsumer>();
  use_as_output(limiter.variables(), consumer);
  REQUIRE(
      limiter.update("check_interval = \"10ms\"\nlimit = \"1MiB\"\noutput {\n logs = [test]\n }"));
  limiter.start();
  const auto send = [&] {
    const std::string encoded = encode_log("x");
    return limiter.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::logs, .encoded = encoded, .items = 1, .delivery = nullptr});
  };
  CHECK(limiter.wait_until([&] {
    const auto taken = send();
    return !taken && taken.error().kind() == ErrorKind::full;
  }));
  CHECK(limiter.metric("otelcol_processor_memory_limiter_refused_log_records_total") >= 1);
  CHECK(limiter.metric("otelcol_processor_refused_log_records_total") >= 1);
  REQUIRE(limiter.update(
      "check_interval = \"10ms\"\nlimit = \"100GiB\"\noutput {\n logs = [test]\n }"));
  CHECK(limiter.wait_until([&] { return send().has_value(); }));
  // A distance from the limit isn't needed.
  CHECK(limiter.update(
      "check_interval = \"10ms\"\nlimit_percentage = 90\noutput {\n logs = [test]\n }"));
}

}  // namespace otelcol
}  // namespace alloy
