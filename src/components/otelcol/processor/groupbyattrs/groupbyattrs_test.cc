#include <thread>

#include "base/testing/large_test.h"
#include "components/otelcol/shared/processing/batch_parts.h"
#include "components/otelcol/shared/testing/test_requests.h"
#include "signals/otlp/request_budget.h"

namespace alloy {

extern const ComponentType otelcol_processor_groupbyattrs;

namespace otelcol {

TEST_CASE("otelcol.processor.groupbyattrs moves attributes to resources, one for each value") {
  TestProcessor group(otelcol_processor_groupbyattrs, R"(keys = ["host", "", "host"])");
  const std::string logs = group.passed(otlp::Signal::logs, logs_json(R"(
    {"body":{"stringValue":"1"},"attributes":[{"key":"host","value":{"stringValue":"a"}}]},
    {"body":{"stringValue":"2"},"attributes":[{"key":"host","value":{"stringValue":"b"}}]},
    {"body":{"stringValue":"3"},"attributes":[{"key":"host","value":{"stringValue":"a"}}]})"));
  CHECK(logs.find(R"("stringValue":"1")") < logs.find(R"("stringValue":"3")"));
  CHECK(logs.find(R"("stringValue":"3")") < logs.find(R"("stringValue":"2")"));
  CHECK(!logs.contains(R"("attributes":[{"key":"host")"));
  CHECK(logs.contains(R"({"key":"host","value":{"stringValue":"b"}})"));
}

TEST_CASE("otelcol.processor.groupbyattrs joins equal metrics again") {
  TestProcessor group(otelcol_processor_groupbyattrs, "");
  const std::string metrics =
      group.passed(otlp::Signal::metrics,
                   metrics_json(R"({"name":"m","gauge":{"dataPoints":[{"asInt":"1"}]}},)"
                                R"({"name":"m","gauge":{"dataPoints":[{"asInt":"2"}]}})"));
  CHECK(metrics.find(R"("name":"m")") == metrics.rfind(R"("name":"m")"));
  CHECK(metrics.contains(R"("asInt":"2")"));
}

TEST_CASE("otelcol.processor.groupbyattrs refuses to copy a large resource for many groups") {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  const auto sent = send_encoded(groups.harness(), otlp::Signal::traces,
                                 items_of_large_resource(otlp::Signal::traces, 150'000, 2000));
  REQUIRE(!sent);
  CHECK(sent.error().kind() == ErrorKind::invalid);
  CHECK(groups.harness().metric("otelcol_processor_rejected_items_total") == 2000);
  CHECK(send_encoded(groups.harness(), otlp::Signal::traces,
                     items_of_large_resource(otlp::Signal::traces, 1000, 2000)));
  CHECK(groups.consumer().items() == 2000);
}

TEST_CASE("otelcol.processor.groupbyattrs makes fewer copies under a small memory limit") {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  const auto send = [&](size_t resource_bytes) {
    return send_encoded(groups.harness(), otlp::Signal::traces,
                        items_of_large_resource(otlp::Signal::traces, resource_bytes, 2000));
  };
  otlp::RequestBudget::set_memory_limit(128 << 20);
  const auto large = send(40'000);
  const auto usual = send(2000);
  otlp::RequestBudget::set_memory_limit(0);
  CHECK(usual);
  REQUIRE(!large);
  CHECK(large.error().is_too_large());
}

TEST_CASE("otelcol.processor.groupbyattrs counts the items of a halved batch once" * large_test()) {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  const std::string encoded = items_of_large_resource(otlp::Signal::traces, 40'000, 1000);
  const otlp::Batch batch{.signal = otlp::Signal::traces, .encoded = encoded, .items = 1000};
  const ConsumerPointer input = groups.harness().exports<ConsumerExports>()->input;
  otlp::RequestBudget::set_memory_limit(128 << 20);
  const Offer offer(terms_of_whole(batch));
  const Result<> whole = input->receive(batch);
  CHECK(!whole);
  CHECK(halve_if_too_large(whole, *input, batch));
  otlp::RequestBudget::set_memory_limit(0);
  CHECK(groups.consumer().items() == 1000);
  CHECK(groups.harness().metric("otelcol_processor_incoming_items_total") == 1000);
  CHECK(groups.harness().metric("otelcol_processor_rejected_items_total") == 0);
}

TEST_CASE("a processor doesn't end before a batch that waits at its door has been counted") {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  ComponentHarness& harness = groups.harness();
  harness.start();
  ReceiverDoor* const door = harness.exports<ConsumerExports>()->input->door();
  REQUIRE(door->hold(std::chrono::steady_clock::now()));
  Result<> sent;
  std::thread sender([&] { sent = groups.send(otlp::Signal::logs, logs_json("{}")); });
  CHECK(harness.wait_until(
      [&] { return harness.metric("otelcol_processor_incoming_items_total") == 1; }));
  harness.stop();
  const double rejected = harness.metric("otelcol_processor_rejected_items_total");
  door->release();
  sender.join();
  // On a slow machine, the hold may have run out before the stop.
  CHECK(rejected == (sent ? 0 : 1));
}

TEST_CASE("otelcol.processor.groupbyattrs waits for its turn before it makes many copies" *
          large_test()) {
  TestProcessor groups(otelcol_processor_groupbyattrs, R"(keys = ["u"])");
  const auto has_waited = [&](size_t resource_bytes) {
    const std::string encoded = items_of_large_resource(otlp::Signal::traces, resource_bytes, 500);
    const Offer offer({.batch_bytes = encoded.size()});
    CHECK(send_encoded(groups.harness(), otlp::Signal::traces, encoded));
    return Offer::bytes_without_turn() == SIZE_MAX;
  };
  otlp::RequestBudget::set_memory_limit(128 << 20);
  CHECK(!has_waited(1000));
  CHECK(has_waited(15'000));
  otlp::RequestBudget::set_memory_limit(0);
  CHECK(groups.consumer().take().back().size() > 500 * 15'000);
}

}  // namespace otelcol
}  // namespace alloy
