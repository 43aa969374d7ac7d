// For tests of receivers that fetch: everything goes to the test.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "services/identity.h"

namespace alloy::otelcol {

class TestFetcher {
 public:
  explicit TestFetcher(const ComponentType& type) : harness_(type) {
    harness_.services().add<Identity>(identity_);
    use_as_output(harness_.variables(), consumer_);
  }

  // `arguments` lack the output block.
  void start(std::string_view arguments, std::string_view signals = "logs metrics traces") {
    std::string output = "\noutput {\n";
    for (const char* signal : {"logs", "metrics", "traces"}) {
      if (signals.contains(signal)) output += std::string(signal) + " = [test]\n";
    }
    const auto updated = harness_.update(std::string(arguments) + output + "}\n");
    REQUIRE_MESSAGE(updated, (updated ? "" : updated.error().message()));
    harness_.start();
  }
  ComponentHarness& harness() { return harness_; }
  Executor& executor() { return harness_.executor(); }
  TestConsumer& consumer() { return *consumer_; }

  // Waits while the clock goes on.
  bool wait_until(const std::function<bool()>& condition) {
    return harness_.wait_until([&] {
      harness_.clock().advance(1s);
      return condition();
    });
  }
  // The telemetry of the next batches.
  std::string take(size_t batches = 1) {
    std::string all;
    size_t taken = 0;
    const bool has_come = wait_until([&] {
      for (const std::string& batch : consumer_->take()) {
        all += batch + "\n";
        ++taken;
      }
      return taken >= batches;
    });
    REQUIRE(has_come);
    return all;
  }

 private:
  Identity identity_{.uid = "1", .version = "v1.2.3", .user_agent = "Alloy/v1.2.3"};
  std::shared_ptr<TestConsumer> consumer_ = std::make_shared<TestConsumer>();
  ComponentHarness harness_;
};

}  // namespace alloy::otelcol
