#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "signals/log_batch_builder.h"
#include "signals/logs_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_loki;

namespace otelcol {

TEST_CASE("otelcol.receiver.loki keeps labels as attributes, with a hint that lists them") {
  SeriesStore store;
  ComponentHarness receiver(otelcol_receiver_loki);
  receiver.services().add<SeriesStore>(store);
  const auto consumer = std::make_shared<TestConsumer>();
  use_as_output(receiver.variables(), consumer);
  REQUIRE(receiver.update("output {\n logs = [test]\n }"));
  const auto exports = receiver.exports_value();
  const auto* handle = dynamic_cast<const Handle<LogsReceiver>*>(
      exports.as_object()->find("receiver")->as_capsule().get());
  REQUIRE(handle != nullptr);
  LogBatchBuilder builder;
  builder.entries().push_back(
      {.labels = builder.hold(store.intern(std::vector<Label>{{"filename", "/x/y.log"}})),
       .timestamp_ns = 5,
       .line = "hello"});
  REQUIRE(handle->target()->receive(builder.batch()));
  const auto taken = consumer->take();
  REQUIRE(taken.size() == 1);
  CHECK(taken[0].contains(R"("body":{"stringValue":"hello"})"));
  CHECK(taken[0].contains(R"({"key":"log.file.name","value":{"stringValue":"y.log"}})"));
  CHECK(taken[0].contains(R"({"key":"loki.attribute.labels","value":{"stringValue":"filename"}})"));
}

}  // namespace otelcol
}  // namespace alloy
