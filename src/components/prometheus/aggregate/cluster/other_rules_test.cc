#include "components/prometheus/aggregate/cluster/other_rules.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::prometheus::aggregate {
namespace {

OtherRules with_rule_since(int64_t now_ms) {
  OtherRules node;
  const RuleArguments rule{.match = "g", .by = {}, .without = {{"pod"}}};
  node.set_own({&rule, 1}, now_ms);
  return node;
}

TEST_CASE("the last member of a rollout learns from the others what it has sent before") {
  OtherRules first = with_rule_since(1000);
  const auto queries = first.follow({{"last", ""}}, 2000);
  REQUIRE(queries.size() == 1);
  CHECK(queries[0].since_ms == 1000);
  first.confirm_ways("last");
  first.follow({{"last", ""}}, 3000);
  first.follow({}, 4000);

  OtherRules last = with_rule_since(5000);
  REQUIRE(last.follow({{"first", first.describe()}}, 6000).size() == 1);
  CHECK_FALSE(last.list(6000).at(0).have_sent_raw);
  last.confirm_ways("first");
  last.follow({{"first", first.describe()}}, 7000);
  CHECK(last.list(7000).at(0).have_sent_raw);

  // The nodes don't keep each other's memory alive.
  for (int64_t now_ms = 8000; now_ms < 310'000; now_ms += 1000) {
    first.follow({{"last", last.describe()}}, now_ms);
    last.follow({{"first", first.describe()}}, now_ms);
  }
  CHECK(last.list(310'000).empty());
}

TEST_CASE("a member must be older than the rules of all nodes to have sent their series raw") {
  const OtherRules first = with_rule_since(1000);
  OtherRules later = with_rule_since(50'000);
  later.follow({{"first", first.describe()}}, 51'000);
  CHECK(later.follow({{"raw", ""}}, 52'000).at(0).since_ms == 1000);
}

TEST_CASE("a node without rules knows those of another member") {
  const OtherRules other = with_rule_since(1000);
  OtherRules node;
  node.set_own({}, 2000);
  CHECK(node.follow({{"other", other.describe()}}, 3000).empty());
  const RulePointer rule = node.list(3000).at(0).rules.at(0);
  CHECK(rule->key == Rule::create({.match = "g", .by = {}, .without = {{"pod"}}})->key);
}

// Returns the announcement of a node whose rules match names by the pattern and a number.
std::string announce_patterns(std::string_view pattern, int count) {
  std::vector<RuleArguments> rules;
  rules.reserve(static_cast<size_t>(count));
  for (int i = 0; i < count; ++i) {
    rules.push_back({.match = fmt::format(R"({{__name__=~"{}{}"}})", pattern, i),
                     .by = {},
                     .without = {{"pod"}}});
  }
  OtherRules node;
  node.set_own(rules, 1000);
  return node.describe();
}

TEST_CASE("the patterns of another member share a budget, and are only refused once") {
  const std::string costly = announce_patterns(R"(\\pL{100})", 5000);
  const std::string usual = announce_patterns("(a|b)_.+_total_", 2000);
  const MemberDescriptions members = {{"costly", costly}, {"usual", usual}};
  OtherRules node = with_rule_since(1000);
  node.follow(members, 2000);
  CHECK(node.take_refusal().contains("more than"));
  node.follow(members, 3000);
  CHECK(node.take_refusal().empty());
  REQUIRE(node.list(3000).size() == 1);
  CHECK(node.list(3000)[0].rules.size() == 2000);
  node.follow({{"usual", usual}}, 4000);
  CHECK(node.describe() == with_rule_since(1000).describe());
}

}  // namespace
}  // namespace alloy::prometheus::aggregate
