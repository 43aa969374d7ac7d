#include "cluster/offers.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace alloy::cluster {

TEST_CASE("a singleton runs on exactly one node that has it, whatever the others have") {
  const Ring ring(std::vector<std::string>{"a", "b", "c"});
  const std::vector<SingletonGroups> choices = {{}, {{1}}, {{2}}, {{1}, {2}}, {{1, 2}}};
  for (size_t mix = 1; mix < 125; ++mix) {
    const std::map<std::string, SingletonGroups> nodes = {
        {"a", choices[mix % 5]}, {"b", choices[mix / 5 % 5]}, {"c", choices[mix / 25]}};
    std::map<uint64_t, int> runners;
    for (const auto& [self, own] : nodes) {
      Offers offers;
      for (const auto& [name, groups] : nodes)
        if (name != self) offers.of_others[name].groups = std::make_shared<SingletonGroups>(groups);
      for (const SingletonGroup& group : own)
        for (const uint64_t key : group)
          runners[key] += offers.is_runner(self, group, ring) ? 1 : 0;
    }
    for (const auto& [key, count] : runners) CHECK(count == 1);
  }
}

TEST_CASE("an older release keeps the singletons only if it runs them by its own rule") {
  const Ring ring(std::vector<std::string>{"a", "b", "c"});
  const auto order = ring.owners(string_key("singletons"), 3).value();
  using enum Offers::Claim;
  const auto last_runs = [&](Offers::Claim first, Offers::Claim second) {
    const Offers offers{{{order[0], {.claim = first}}, {order[1], {.claim = second}}}};
    return offers.is_runner(order[2], {1}, ring);
  };
  CHECK(last_runs(none, none));
  CHECK(last_runs(none, if_first_on_ring));
  CHECK_FALSE(last_runs(if_first_on_ring, none));
  CHECK_FALSE(last_runs(none, if_first_with_singletons));
}

}  // namespace alloy::cluster
