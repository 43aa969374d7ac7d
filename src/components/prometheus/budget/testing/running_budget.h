// Runs prometheus.budget in front of a recorder.
#pragma once

#include <doctest/doctest.h>

#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy {

extern const ComponentType prometheus_budget;

namespace prometheus::budget {

struct RunningBudget {
  SeriesStore store;
  std::shared_ptr<sample_text::Recorder> next = std::make_shared<sample_text::Recorder>(store);
  ComponentHarness harness{prometheus_budget};
  int64_t time_ms = 1000;

  RunningBudget() {
    harness.services().add<SeriesStore>(store);
    harness.variables().set("next", encapsulate<MetricsReceiver>(next));
  }
  Result<> update(const std::string& more, const std::string& label = "team") {
    return harness.update("forward_to = [next]\nlabel = \"" + label + "\"\n" + more);
  }
  // Returns the names of the series that pass.
  std::string passing(const std::string& names, double value = 1) {
    sample_text::Values values;
    for (const std::string_view name : split(names, ' ')) values.emplace_back(name, value);
    CHECK(
        sample_text::send(*sample_text::receiver_of(harness), store, time_ms, values).has_value());
    std::string passed;
    for (const auto& [name, text] : next->take()) passed += (passed.empty() ? "" : " ") + name;
    return passed;
  }
  void pass(Duration time) {
    const auto sleeps = [&] { return harness.clock().sleepers() == 1; };
    REQUIRE(harness.wait_until(sleeps));
    harness.clock().advance(time);
    REQUIRE(harness.wait_until(sleeps));
  }
};

}  // namespace prometheus::budget
}  // namespace alloy
