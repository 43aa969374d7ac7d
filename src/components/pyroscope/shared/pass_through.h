// For tests of components that profiles pass through.
#pragma once

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/pyroscope/shared/profiles_relay.h"
#include "components/pyroscope/shared/testing/test_collector.h"

namespace alloy::pyroscope {

// Passes on profiles with these labels and returns the result.
inline std::vector<std::string> pass_through(const ComponentType& type,
                                             const std::string& arguments,
                                             const std::vector<std::vector<Label>>& profiles) {
  const auto collector = std::make_shared<TestCollector>();
  ComponentHarness harness{type};
  harness.variables().set("next", encapsulate<ProfilesReceiver>(collector));
  const auto updated = harness.update("forward_to = [next]\n" + arguments);
  INFO((updated ? std::string() : updated.error().message()));
  REQUIRE(updated);
  const Value exports = harness.exports_value();
  const Value* receiver = exports.as_object()->find("receiver");
  const auto next = dynamic_cast<const Handle<ProfilesReceiver>&>(*receiver->as_capsule()).target();
  for (const auto& labels : profiles) {
    const RawProfile raw{.id = {}, .encoded = "RAW"};
    REQUIRE(next->receive({.labels = labels, .profiles = {&raw, 1}}));
  }
  std::vector<std::string> taken;
  for (const auto& each : collector->taken()) taken.push_back(each.labels);
  return taken;
}

}  // namespace alloy::pyroscope
