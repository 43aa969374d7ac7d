// For tests of exporters: telemetry as JSON in.
#pragma once

#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "services/identity.h"

namespace alloy::otelcol {

class TestExporter {
 public:
  explicit TestExporter(const ComponentType& type) : harness_(type) {
    harness_.services().add<Identity>(identity_);
  }

  ComponentHarness& harness() { return harness_; }
  Executor& executor() { return harness_.executor(); }
  void start(std::string_view arguments) {
    const auto updated = harness_.update(arguments);
    REQUIRE_MESSAGE(updated, (updated ? "" : updated.error().message()));
    harness_.start();
  }
  Result<> send(otlp::Signal signal, std::string_view json) {
    const auto encoded = wire::otlp_from_json(signal, json);
    REQUIRE_MESSAGE(encoded, (encoded ? "" : encoded.error().message()));
    return send_encoded(signal, *encoded);
  }
  Result<> send_encoded(otlp::Signal signal, std::string_view encoded,
                        DeliveryPointer delivery = nullptr) {
    return harness_.exports<ConsumerExports>()->input->receive(
        {.signal = signal,
         .encoded = encoded,
         .items = otlp::count_items(signal, encoded),
         .delivery = std::move(delivery)});
  }
  // Waits while the clock goes on, so that retries come.
  bool wait_until(const std::function<bool()>& condition) {
    return harness_.wait_until([&] {
      harness_.clock().advance(1s);
      return condition();
    });
  }

 private:
  Identity identity_{.uid = "1", .version = "v1.2.3", .user_agent = "Alloy/v1.2.3"};
  ComponentHarness harness_;
};

}  // namespace alloy::otelcol
