// Clusters that share by load, in virtual time: they become even and stay so, and little moves.
#include "cluster/load_simulation.h"

#include <doctest/doctest.h>

namespace alloy::cluster {
namespace {

LoadOutcome settle(LoadSimulation& simulation) {
  simulation.run_for(3min);
  return simulation.take_outcome();
}

TEST_CASE("loads become even, and a join or a leave moves little more than its share") {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    LoadSimulation simulation({.seed = seed});
    const LoadOutcome first = settle(simulation);
    CHECK(first.ring_excess > 0.15);
    CHECK(first.excess <= overload_level - 1);
    simulation.add_node();
    const LoadOutcome joined = settle(simulation);
    CHECK(joined.excess <= overload_level - 1);
    CHECK(joined.moved < 1.5 / 11);
    simulation.stop(0);  // The coordinator.
    const LoadOutcome left = settle(simulation);
    CHECK(left.excess <= overload_level - 1);
    CHECK(left.moved < 2.0 / 11);
    CHECK(first.disagreement + joined.disagreement + left.disagreement == 0s);
  }
}

TEST_CASE("a load that wavers moves nothing") {
  LoadSimulation simulation({});
  settle(simulation);
  simulation.set_wavering(0.1);
  simulation.run_for(10min);
  CHECK(simulation.take_outcome().moved == 0);
}

TEST_CASE("nodes carry load in proportion to their weights") {
  LoadSimulation simulation({.weights = {50, 100, 400}});
  const LoadOutcome outcome = settle(simulation);
  CHECK(outcome.ring_excess > 1);
  CHECK(outcome.excess <= overload_level - 1);
}

TEST_CASE("targets leave their zone only while it is full") {
  LoadSimulation simulation({.nodes = 8, .node_zones = {"a", "b"}, .target_zones = {"a", "b"}});
  settle(simulation);
  for (const size_t in_zone_a : {size_t{2}, size_t{4}, size_t{6}}) simulation.stop(in_zone_a);
  const LoadOutcome full = settle(simulation);
  CHECK(full.excess <= overload_level - 1);
  CHECK(full.out_of_zone > 0.15);
  for (const size_t in_zone_a : {size_t{2}, size_t{4}, size_t{6}}) simulation.start(in_zone_a);
  const LoadOutcome roomy = settle(simulation);
  CHECK(roomy.excess <= overload_level - 1);
  CHECK(roomy.out_of_zone < 0.05);
}

TEST_CASE("the targets of a zone without a node are shared by all") {
  LoadSimulation simulation({.node_zones = {"a", "b"}, .target_zones = {"a", "b", "c"}});
  const LoadOutcome outcome = settle(simulation);
  CHECK(outcome.excess <= overload_level - 1);
  CHECK(outcome.out_of_zone < 0.45);
}

TEST_CASE(
    "the sides of a split become even by themselves and together, although messages get lost") {
  LoadSimulation simulation({.loss = 0.1});
  settle(simulation);
  simulation.split(3);
  CHECK(settle(simulation).excess <= overload_level - 1);
  simulation.split(0);
  CHECK(settle(simulation).excess <= overload_level - 1);
  CHECK(settle(simulation).disagreement == 0s);
}

TEST_CASE("the ring decides while a member uses it, and the old plan returns afterwards") {
  LoadSimulation simulation({});
  const LoadOutcome before = settle(simulation);
  simulation.set_ring_node("alloy");
  const LoadOutcome mixed = settle(simulation);
  CHECK_FALSE(simulation.is_placed_by_load());
  CHECK(mixed.excess == mixed.ring_excess);
  simulation.set_ring_node("");
  simulation.run_for(3s);
  CHECK(simulation.take_outcome().excess == before.excess);
}

TEST_CASE("messages and plans don't grow with the number of targets") {
  const auto outcome_with = [](size_t targets) {
    LoadSimulation simulation({.nodes = 3, .targets = targets});
    simulation.run_for(1min);
    return simulation.take_outcome();
  };
  const LoadOutcome many = outcome_with(20'000);
  CHECK(many.node_bytes < 1.3 * outcome_with(2000).node_bytes);
  CHECK(many.plan_bytes < 5000);
}

}  // namespace
}  // namespace alloy::cluster
