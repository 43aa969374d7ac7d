#include "services/cluster/work_share.h"

#include <doctest/doctest.h>

#include "cluster/singletons.h"

namespace alloy {
namespace {

// Each node has components that each have some of 300 targets. The nodes exchange real notices.
struct SharingNodes {
  struct Component {
    std::string id;
    uint64_t first = 0;
    uint64_t end = 300;
    std::string kind = "metrics";
  };
  struct Node {
    WorkOffers offers{[] {}};
    std::vector<Component> components;
    std::map<std::string, WorkShare> shares;
    cluster::Holdings heard;
    std::multiset<uint64_t> own;
  };

  void add(const std::string& name, std::vector<Component> components) {
    nodes[name].components = std::move(components);
    members.push_back(name);
  }
  static uint64_t key_of(uint64_t target) { return cluster::string_key(std::to_string(target)); }
  void divide(const std::string& name, const cluster::Ring& ring) {
    Node& node = nodes[name];
    node.own.clear();
    const ClusterView view{.ring = ring, .self = name};
    for (const Component& one : node.components) {
      WorkShare& share =
          node.shares.try_emplace(one.id, name == silent ? nullptr : &node.offers, one.id)
              .first->second;
      WorkShare::Division division(share, view, one.kind);
      for (uint64_t target = one.first; target < one.end; ++target)
        if (division.owns(key_of(target))) node.own.insert(target);
    }
  }
  void tell(const std::string& from, const std::string& to) {
    if (from == to || from == silent || to == silent) return;
    const auto theirs = nodes[from].heard.find(to);
    const cluster::SingletonNotice notice{
        .node = from,
        .holding = nodes[from].offers.own_holding(
            theirs != nodes[from].heard.end() ? theirs->second.get() : nullptr)};
    nodes[to].heard[from] = std::make_shared<cluster::Holding>(
        cluster::SingletonNotice::decode(notice.encode()).value().holding.value());
    nodes[to].offers.set_of_others(std::make_shared<cluster::Holdings>(nodes[to].heard));
  }
  // Returns how many targets are worked on so many times.
  std::map<size_t, int> settle(int rounds = 5) {
    const cluster::Ring ring(members);
    for (; rounds > 0; --rounds) {
      for (const std::string& name : members) divide(name, ring);
      for (const std::string& from : members)
        for (const std::string& to : members) tell(from, to);
    }
    std::map<size_t, int> targets;
    for (uint64_t target = 0; target < 300; ++target) {
      size_t times = 0;
      for (const std::string& name : members) times += nodes[name].own.count(target);
      ++targets[times];
    }
    return targets;
  }
  bool has_usual_targets(const std::string& name) {
    const cluster::Ring ring(members);
    std::multiset<uint64_t> usual;
    for (uint64_t target = 0; target < 300; ++target)
      if (*ring.owner(key_of(target)) == name) usual.insert(target);
    return nodes[name].own == usual;
  }

  const std::map<size_t, int> each_once = {{1, 300}};
  std::map<std::string, Node> nodes;
  std::vector<std::string> members;
  std::string silent;
};

}  // namespace

TEST_CASE_FIXTURE(SharingNodes, "the targets of a node that lacks the component go to the others") {
  add("a", {{"x"}});
  add("b", {{"x"}});
  SUBCASE("it has none") { add("c", {}); }
  SUBCASE("it has one with other targets") { add("c", {{"y", 300, 600}}); }
  SUBCASE("another node has it under another name") {
    add("c", {});
    add("d", {{"y"}});
  }
  CHECK(settle() == each_once);
  CHECK(nodes["a"].offers.holders_of("x", "a").is_lacked_in(cluster::Ring(members)));
  nodes["c"].components = {{"x"}};
  CHECK(settle() == each_once);
  CHECK(has_usual_targets("c"));
}

TEST_CASE_FIXTURE(SharingNodes, "the first node of a rollout doesn't take all targets") {
  add("a", {{"x"}});
  for (const char* name : {"b", "c", "d"}) add(name, {});
  settle();
  CHECK(has_usual_targets("a"));
  nodes["b"].components = {{"x"}};
  CHECK(settle() == each_once);
}

TEST_CASE_FIXTURE(SharingNodes, "other work on the same targets is no stand-in for a component") {
  add("a", {{"x"}, {.id = "y", .kind = "logs"}});
  add("b", {{"x"}});
  CHECK(settle() == std::map<size_t, int>{{2, 300}});
}

TEST_CASE_FIXTURE(SharingNodes, "a rollout that renames or divides a component moves no target") {
  add("a", {{"x"}});
  add("b", {{"x"}});
  REQUIRE(settle() == each_once);
  SUBCASE("renamed") {
    nodes["b"].components = {{"y"}};
    nodes["b"].shares.clear();
  }
  SUBCASE("divided") { nodes["b"].components = {{"x", 0, 100}, {"y", 100, 300}}; }
  for (int round = 0; round < 5; ++round) {
    CHECK(settle(1) == each_once);
    CHECK(has_usual_targets("a"));
  }
}

TEST_CASE_FIXTURE(SharingNodes, "a node that says nothing has exactly the targets of the ring") {
  silent = "old";
  add("a", {{"x"}});
  add("old", {{"x"}});
  add("c", {});
  CHECK(settle() == each_once);
  CHECK(has_usual_targets("old"));
}

TEST_CASE_FIXTURE(SharingNodes, "no term ends when a node without the component joins") {
  add("a", {{"x"}});
  add("b", {});
  settle();
  const ClusterView view{.ring = cluster::Ring({"a"}),
                         .self = "a",
                         .steps = {{WallTime() + 1h, cluster::Ring(members)}}};
  WorkShare::Division division(nodes["a"].shares.at("x"), view, "metrics");
  for (uint64_t target = 0; target < 300; ++target)
    CHECK(division.term(key_of(target)) == ClusterTerm());
}

}  // namespace alloy
