#include "components/prometheus/aggregate/cluster/other_rules.h"

#include <doctest/doctest.h>

#include "cluster/offers.h"

namespace alloy::prometheus::aggregate {
namespace {

constexpr uint64_t offered_component = 7;

OtherRules with_rule_since(int64_t now_ms) {
  OtherRules node(offered_component);
  const RuleArguments rule{.match = "g", .by = {}, .without = {{"pod"}}};
  node.set_own({&rule, 1}, now_ms);
  return node;
}

// The one other member lacks the component if `other` is null.
ClusterView view_beside(const std::string& name, const OtherRules* other) {
  cluster::ComponentOffers components;
  if (other != nullptr) components[offered_component] = other->describe();
  auto offers = std::make_shared<cluster::Offers>();
  offers->of_others[name].components = std::make_shared<cluster::ComponentOffers>(components);
  return {.ring = cluster::Ring({name}), .self = "self", .offers = offers};
}

TEST_CASE("the last member of a rollout learns from the others what it has sent before") {
  OtherRules first = with_rule_since(1000);
  const auto questions = first.follow(view_beside("last", nullptr), 2000);
  REQUIRE(questions.size() == 1);
  CHECK(questions[0].since_ms == 1000);
  first.confirm_ways("last");
  first.follow(view_beside("last", nullptr), 3000);
  first.follow({}, 4000);

  OtherRules last = with_rule_since(5000);
  REQUIRE(last.follow(view_beside("first", &first), 6000).size() == 1);
  CHECK_FALSE(last.list(6000).at(0).have_sent_raw);
  last.confirm_ways("first");
  last.follow(view_beside("first", &first), 7000);
  CHECK(last.list(7000).at(0).have_sent_raw);

  // The nodes don't keep each other's memory alive.
  for (int64_t now_ms = 8000; now_ms < 310'000; now_ms += 1000) {
    first.follow(view_beside("last", &last), now_ms);
    last.follow(view_beside("first", &first), now_ms);
  }
  CHECK(last.list(310'000).empty());
}

TEST_CASE("a member must be older than the rules of all nodes to have sent their series raw") {
  const OtherRules first = with_rule_since(1000);
  OtherRules later = with_rule_since(50'000);
  later.follow(view_beside("first", &first), 51'000);
  CHECK(later.follow(view_beside("raw", nullptr), 52'000).at(0).since_ms == 1000);
}

TEST_CASE("a node without rules knows those of another member") {
  const OtherRules other = with_rule_since(1000);
  OtherRules node(offered_component);
  node.set_own({}, 2000);
  CHECK(node.follow(view_beside("other", &other), 3000).empty());
  const RulePointer rule = node.list(3000).at(0).rules.at(0);
  CHECK(rule->key == Rule::create({.match = "g", .by = {}, .without = {{"pod"}}})->key);
}

}  // namespace
}  // namespace alloy::prometheus::aggregate
