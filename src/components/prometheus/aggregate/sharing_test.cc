// Several nodes of a cluster in one program: the network between them is a table.
#include <list>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/prometheus/shared/testing/sample_text.h"
#include "services/cluster/cluster_calls.h"

namespace alloy {

extern const ComponentType prometheus_aggregate;

namespace prometheus::aggregate {
namespace {

using namespace sample_text;

struct AggregateNetwork {
  std::mutex mutex;  // Guards everything below, also while a node takes a message.
  std::map<std::string, ClusterCalls::Take> takers;
  cluster::Ring ring;
  bool is_broken = false;
  bool loses_answers = false;
};

struct AggregateNode final : Cluster, ClusterCalls {
  AggregateNode(AggregateNetwork& shared, std::string own_name, Duration age)
      : network(shared), name(std::move(own_name)) {
    harness.clock().advance(age);
    harness.services().add<SeriesStore>(store);
    harness.services().add<Cluster>(*this);
    harness.services().add<ClusterCalls>(*this);
    harness.variables().set("next", encapsulate<MetricsReceiver>(next));
    REQUIRE(harness.update(R"(
      forward_to = [next]
      interval = "10s"
      rule {
        match = "c_total"
        by = ["job"]
      }
      clustering { enabled = true })"));
    harness.start();
  }

  // Each round asks for the view once, and each interval ends with a report of the health.
  void pass_second() {
    const auto sleeps = [this] { return harness.clock().sleepers() == 2; };
    REQUIRE(harness.wait_until(sleeps));
    const int views_before = views;
    harness.clock().advance(1s);
    const WallTime now = harness.clock().wall();
    const bool ends_interval = now.time_since_epoch() % 10s == 0s;
    REQUIRE(harness.wait_until([&] {
      return views > views_before && (!ends_interval || harness.health().updated == now) &&
             sleeps();
    }));
  }

  std::shared_ptr<const ClusterView> view() const override {
    ++views;
    const std::lock_guard lock(network.mutex);
    return std::make_shared<const ClusterView>(ClusterView{.ring = network.ring, .self = name});
  }
  Subscription subscribe(std::function<void()>) override { return {}; }
  Subscription serve(std::string, Take take) override {
    const std::lock_guard lock(network.mutex);
    network.takers[name] = std::move(take);
    return Subscription([this] {
      const std::lock_guard relock(network.mutex);
      network.takers.erase(name);
    });
  }
  Task<Result<>> send(std::string node, std::string, std::string message) override {
    const std::lock_guard lock(network.mutex);
    const auto taker = network.takers.find(node);
    if (network.is_broken || taker == network.takers.end()) co_return fail("no route to host");
    CO_TRY(taker->second(message));
    if (network.loses_answers) co_return fail("no answer");
    co_return Result<>();
  }

  AggregateNetwork& network;
  const std::string name;
  mutable std::atomic<int> views = 0;
  SeriesStore store;
  std::shared_ptr<sample_text::Recorder> next = std::make_shared<sample_text::Recorder>(store);
  ComponentHarness harness{prometheus_aggregate};
};

// Each of twelve jobs has two pods, which are scraped by another node each time.
struct Fixture {
  static constexpr size_t jobs = 12;
  AggregateNetwork network;
  std::list<AggregateNode> nodes;
  Duration age{};
  size_t scrapes = 0;
  std::map<std::string, int> totals;

  void set_members(std::vector<std::string> names) {
    const std::lock_guard lock(network.mutex);
    network.ring = cluster::Ring(std::move(names));
  }
  void set(bool& fault, bool value) {
    const std::lock_guard lock(network.mutex);
    fault = value;
  }
  void scrape() {
    ++scrapes;
    for (size_t pod = 0; pod < 2 * jobs; ++pod) {
      auto& node = *std::next(nodes.begin(), static_cast<int>((pod + scrapes) % nodes.size()));
      const Values values = {{fmt::format("c_total,job={},pod={}", pod / 2, pod), 100 + scrapes}};
      CHECK(sample_text::send(*receiver_of(node.harness), node.store,
                              static_cast<int64_t>(scrapes) * 1000, values));
    }
  }
  // No total may ever come from two nodes at once, fall, or run ahead.
  void pass(int seconds) {
    for (; seconds > 0; --seconds, age += 1s) {
      Texts sent;
      for (AggregateNode& node : nodes) {
        node.pass_second();
        for (const auto& result : node.next->take()) CHECK(sent.insert(result).second);
      }
      for (const auto& [name, text] : sent) {
        CHECK(std::stoi(text) >= totals[name]);
        CHECK((totals[name] = std::stoi(text)) <= expected());
      }
    }
  }
  int expected() const { return 2 * (static_cast<int>(scrapes) - 1); }
  void scrape_for(int seconds) {
    for (; seconds > 0; --seconds) {
      scrape();
      pass(1);
    }
  }
  void check_totals() {
    pass(20);
    CHECK(totals.size() == jobs);
    for (const auto& [name, total] : totals) CHECK_MESSAGE(total == expected(), name);
  }

  Fixture() {
    set_members({"a", "b"});
    for (const char* name : {"a", "b"}) nodes.emplace_back(network, name, age);
    scrape_for(13);
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate stays exact when targets and owners move") {
  nodes.emplace_back(network, "c", age);
  scrape_for(2);
  set_members({"a", "b", "c"});
  scrape_for(9);
  nodes.pop_front();  // The others hear of it two seconds later.
  scrape_for(2);
  set_members({"b", "c"});
  scrape_for(3);
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate loses nothing while its owner can't be reached") {
  set(network.is_broken, true);
  scrape_for(12);
  pass(20);
  CHECK(nodes.front().harness.health().message.ends_with("b: no route to host"));
  set(network.is_broken, false);
  check_totals();
  CHECK(nodes.front().harness.health().state == HealthState::healthy);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate counts samples and totals that come twice once") {
  set(network.loses_answers, true);
  set_members({"a"});
  scrape_for(3);
  set(network.loses_answers, false);
  check_totals();
}

}  // namespace prometheus::aggregate
}  // namespace alloy
