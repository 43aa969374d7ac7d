#include <doctest/doctest.h>

#include "cluster/offers.h"
#include "services/cluster/shared_work.h"

namespace alloy {
namespace {

using cluster::Ring;

const WallTime moment = WallTime(std::chrono::sys_days(std::chrono::year(2026) / 11 / 24));

ClusterView view(std::string self) {
  return {.ring = Ring({"a", "b"}),
          .self = std::move(self),
          .steps = {{moment, Ring({"a", "b", "c"})}}};
}

// A key that the newcomer takes from a.
uint64_t moving_key() {
  uint64_t key = 0;
  while (*Ring({"a", "b"}).owner(key) != "a" || *Ring({"a", "b", "c"}).owner(key) != "c")
    key = cluster::string_key(std::to_string(key));
  return key;
}

// The node "stranger" announces nothing, and neither does it hear of the others' components.
std::map<std::string, int> shares_beside(const cluster::ComponentOffers& of_c) {
  using cluster::ComponentOffers;
  const std::map<std::string, ComponentOffers> all = {
      {"a", {{1, "logs"}}}, {"b", {{1, "logs"}}}, {"c", of_c}};
  std::map<std::string, int> shares;
  for (const std::string self : {"a", "b", "stranger"}) {
    auto offers = std::make_shared<cluster::Offers>();
    for (const auto& [name, components] : all) {
      if (name == self) offers->own = components;
      if (name != self && self != "stranger")
        offers->of_others[name].components = std::make_shared<ComponentOffers>(components);
    }
    const auto own = view_for(
        1, std::make_shared<ClusterView>(ClusterView{
               .ring = Ring({"a", "b", "c", "stranger"}), .self = self, .offers = offers}));
    for (int number = 0; number < 1000; ++number) {
      const uint64_t key = cluster::string_key(std::to_string(number));
      REQUIRE(own->owns(key) == own->term(key).has_value());
      shares[self] += own->owns(key) ? 1 : 0;
    }
  }
  return shares;
}

TEST_CASE("the work of a node that lacks the component goes to those that are known to have it") {
  const auto usual = shares_beside({{1, "logs"}});
  const auto shares = shares_beside({{2, "profiles"}});
  CHECK(shares.at("a") + shares.at("b") + shares.at("stranger") == 1000);
  CHECK(shares.at("a") > usual.at("a") + 80);
  CHECK(shares.at("b") > usual.at("b") + 80);
  CHECK(shares_beside({}) == shares);
}

TEST_CASE("a node keeps its work while a rollout renames the component") {
  CHECK(shares_beside({{2, "logs"}}) == shares_beside({{1, "logs"}}));
}

TEST_CASE("the terms of the old owner and the new one meet at the announced moment") {
  const uint64_t key = moving_key();
  CHECK(view("a").term(key) == ClusterTerm{.until = moment});
  CHECK(view("c").term(key) == ClusterTerm{.from = moment});
  CHECK_FALSE(view("b").term(key).has_value());
  CHECK(view("a").owns(key));
  CHECK_FALSE(view("c").owns(key));
}

TEST_CASE("a key that stays has no end") {
  uint64_t key = 1;
  while (*Ring({"a", "b", "c"}).owner(key) != "b") key = cluster::string_key(std::to_string(key));
  CHECK(view("b").term(key) == ClusterTerm{});
}

TEST_CASE("with nodes that know no announcements work changes hands at once") {
  const uint64_t key = moving_key();
  ClusterView joining = view("c");
  joining.unannounced = {"a"};
  CHECK(joining.term(key) == ClusterTerm{});
  ClusterView leaving{.ring = Ring({"a", "c"}), .self = "c", .steps = {{moment, Ring({"a"})}}};
  uint64_t own = 1;
  while (*leaving.ring.owner(own) != "c") own = cluster::string_key(std::to_string(own));
  CHECK(leaving.term(own) == ClusterTerm{.until = moment});
  leaving.unannounced = {"a"};
  CHECK_FALSE(leaving.term(own).has_value());
}

TEST_CASE("nothing is ours while the cluster is not ready") {
  ClusterView waiting = view("a");
  waiting.is_ready = false;
  CHECK_FALSE(waiting.term(moving_key()).has_value());
}

TEST_CASE("a node that hasn't found the others yet doesn't lead") {
  ClusterView alone{.ring = {}, .self = "a"};
  CHECK(alone.leads(1));
  alone.is_ready = false;
  CHECK_FALSE(alone.leads(1));
  // However few nodes there are, one of them leads.
  const ClusterView small{.ring = Ring({"a"}), .self = "a", .is_ready = false};
  CHECK(small.leads(1));
}

}  // namespace
}  // namespace alloy
