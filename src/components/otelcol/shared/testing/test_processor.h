// For tests of processors and connectors: telemetry as JSON in, and what passes out again.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/memory/memory_budget.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"

namespace alloy::otelcol {

class TestProcessor {
 public:
  // `arguments` lack the output block: everything, or the one signal, goes to the test.
  TestProcessor(const ComponentType& type, std::string_view arguments,
                std::optional<otlp::Signal> only = std::nullopt)
      : outputs_(outputs_of(type, only)), harness_(type) {
    build(arguments);
  }
  // This adds the budget first, because a component may size itself while it is built.
  TestProcessor(const ComponentType& type, std::string_view arguments, MemoryBudget& memory)
      : outputs_(outputs_of(type, std::nullopt)), harness_(type) {
    harness_.services().add(memory);
    build(arguments);
  }

  Result<> update(std::string_view arguments) {
    return harness_.update(fmt::format("{}\noutput {{\n{}}}\n", arguments, outputs_));
  }
  Result<> send(otlp::Signal signal, std::string_view json, DeliveryPointer delivery = nullptr) {
    TRY(const std::string encoded, wire::otlp_from_json(signal, json));
    const auto input = harness_.exports<ConsumerExports>()->input;
    return input->receive({.signal = signal,
                           .encoded = encoded,
                           .items = otlp::count_items(signal, encoded),
                           .delivery = std::move(delivery)});
  }
  // Returns what has passed since the last call, one line per batch.
  std::string passed() {
    // A processor that holds data sends it from a queue. After a refusal, that waits for the clock.
    const auto is_sent = [this] {
      return consumer_->has_refused() || harness_.metric("otelcol_processor_unsent_items") == 0;
    };
    REQUIRE(harness_.wait_until(is_sent));
    std::string all;
    for (const std::string& batch : consumer_->take()) all += batch + "\n";
    if (!all.empty()) all.pop_back();
    return all;
  }
  std::string passed(otlp::Signal signal, std::string_view json) {
    const auto sent = send(signal, json);
    REQUIRE_MESSAGE(sent, (sent ? "" : sent.error().message()));
    return passed();
  }
  TestConsumer& consumer() { return *consumer_; }
  ComponentHarness& harness() { return harness_; }

 private:
  void build(std::string_view arguments) {
    use_as_output(harness_.variables(), consumer_);
    const auto updated = update(arguments);
    REQUIRE_MESSAGE(updated, (updated ? "" : updated.error().message()));
  }

  static std::string outputs_of(const ComponentType& type, std::optional<otlp::Signal> only) {
    // Most connectors can't pass on anything else.
    const bool makes_metrics =
        type.name.starts_with("otelcol.connector.") && type.name != "otelcol.connector.spanlogs";
    if (makes_metrics) only = otlp::Signal::metrics;
    if (only) return fmt::format("{} = [test]\n", otlp::name_of(*only));
    return "logs = [test]\nmetrics = [test]\ntraces = [test]\n";
  }

  const std::string outputs_;
  std::shared_ptr<TestConsumer> consumer_ = std::make_shared<TestConsumer>();
  ComponentHarness harness_;
};

// Log records with these JSON objects, in one scope of a resource with service.name "s".
inline std::string logs_json(std::string_view records) {
  return R"({"resourceLogs":[{"resource":{"attributes":[{"key":"service.name",)"
         R"("value":{"stringValue":"s"}}]},"scopeLogs":[{"logRecords":[)" +
         std::string(records) + "]}]}]}";
}
inline std::string spans_json(std::string_view spans) {
  return R"({"resourceSpans":[{"resource":{"attributes":[{"key":"service.name",)"
         R"("value":{"stringValue":"s"}}]},"scopeSpans":[{"spans":[)" +
         std::string(spans) + "]}]}]}";
}
inline std::string metrics_json(std::string_view metrics) {
  return R"({"resourceMetrics":[{"resource":{"attributes":[{"key":"service.name",)"
         R"("value":{"stringValue":"s"}}]},"scopeMetrics":[{"metrics":[)" +
         std::string(metrics) + "]}]}]}";
}

}  // namespace alloy::otelcol
