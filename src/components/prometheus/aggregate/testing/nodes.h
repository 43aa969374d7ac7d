// Several nodes of a cluster in one program: the network between them is a table.
#pragma once

#include <list>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "components/prometheus/shared/testing/sample_text.h"
#include "services/cluster/cluster_calls.h"
#include "services/cluster/cluster_service.h"

namespace alloy {

extern const ComponentType prometheus_aggregate;

namespace prometheus::aggregate::on_nodes {

using namespace sample_text;

inline constexpr std::string_view sharing_config = R"(
  forward_to = [next]
  interval = "2s"
  clustering { enabled = true }
)";
inline constexpr std::string_view sharing_rule = "rule {\nmatch = \"c_total\"\nby = [\"job\"]\n}";

struct AggregateNetwork {
  Mutex mutex;  // It is also held while a node takes a message.
  std::multimap<std::pair<std::string, std::string>, ClusterCalls::Take> takers GUARDED_BY(mutex);
  std::map<std::string, cluster::Ring> rings GUARDED_BY(mutex);  // Each node has its own view.
  std::map<std::string, cluster::Losses> losses GUARDED_BY(mutex);
  std::set<std::string> unreachable GUARDED_BY(mutex);
  std::set<std::string> mute GUARDED_BY(mutex);      // These can be called, but can't call.
  std::set<std::string> stranded GUARDED_BY(mutex);  // These have failed to join.
  bool loses_answers GUARDED_BY(mutex) = false;
  // The backend keeps the first value for each time, and none that is older than its last one.
  std::map<std::string, std::map<int64_t, double>> backend GUARDED_BY(mutex);
  std::set<std::string> ended GUARDED_BY(mutex);  // These series have had a staleness marker.
  int refused GUARDED_BY(mutex) = 0;
};

struct AggregateNode final : Cluster, ClusterCalls {
  struct Writer final : MetricsReceiver {
    Writer(AggregateNetwork& shared, SeriesStore& own_store) : network(shared), store(own_store) {}
    Result<> receive(const MetricBatch& batch) override {
      const MutexLock lock(network.mutex);
      for (const auto& [series, time_ms, value] : batch.samples) {
        auto& points = network.backend[sample_text::name_of(store, *series)];
        if (!points.empty() && points.rbegin()->first >= time_ms) {
          ++network.refused;
        } else if (is_stale_marker(value)) {
          network.ended.insert(sample_text::name_of(store, *series));
        } else {
          points[time_ms] = value;
        }
      }
      return {};
    }
    AggregateNetwork& network;
    SeriesStore& store;
  };

  AggregateNode(AggregateNetwork& shared, std::string own_name, Duration age,
                std::string_view rule = sharing_rule)
      : network(shared), name(std::move(own_name)), scrapes(!rule.empty()) {
    harness.clock().advance(age);
    harness.services().add<SeriesStore>(store);
    harness.services().add<Cluster>(*this);
    harness.services().add<ClusterCalls>(*this);
    harness.variables().set("next",
                            encapsulate<MetricsReceiver>(std::make_shared<Writer>(network, store)));
    REQUIRE(harness.update(std::string(sharing_config) + std::string(rule)));
    harness.start();
  }

  // Both loops sleep again when they have done their work.
  void pass(Duration time) {
    const auto sleeps = [this] { return harness.clock().sleepers() == 2; };
    REQUIRE(harness.wait_until(sleeps));
    harness.clock().advance(time);
    REQUIRE(harness.wait_until(sleeps));
  }

  std::shared_ptr<const ClusterView> view() const override {
    const MutexLock lock(network.mutex);
    return std::make_shared<const ClusterView>(ClusterView{
        .ring = network.rings[name],
        .self = name,
        .has_had_peers = !network.stranded.contains(name),
        .is_cut_off = network.losses[name].is_cut_off() || network.stranded.contains(name)});
  }
  Subscription subscribe(std::function<void()>) override { return {}; }
  Subscription serve(std::string id, Take take) override {
    const MutexLock lock(network.mutex);
    const auto place = network.takers.emplace(std::pair(name, id), std::move(take));
    return Subscription([this, place] {
      const MutexLock relock(network.mutex);
      network.takers.erase(place);
    });
  }
  Task<Result<>> send(std::string node, std::string id, std::string message) override {
    const MutexLock lock(network.mutex);
    if (network.unreachable.contains(node) || network.unreachable.contains(name) ||
        network.mute.contains(name))
      co_return fail("no route to host");
    const auto taker = network.takers.find({node, id});
    if (taker == network.takers.end()) co_return fail("no such component", ErrorKind::not_found);
    CO_TRY(taker->second(message));
    if (network.loses_answers) co_return fail("no answer");
    co_return Result<>();
  }

  AggregateNetwork& network;
  const std::string name;
  bool scrapes;
  bool is_paused = false;
  SeriesStore store;
  ComponentHarness harness{prometheus_aggregate};
};

// Each of twelve jobs has two pods, which are scraped by another node each time. Their counters
// rise by 1 per second, after a jump that stands for a long life.
struct Fixture {
  static constexpr size_t jobs = 12;
  static constexpr double jump = 100'000;
  AggregateNetwork network;
  std::list<AggregateNode> nodes;
  const int64_t began_ms = to_unix_milliseconds(ManualClock().wall());
  size_t seconds_passed = 0;

  Duration age() const { return std::chrono::seconds(seconds_passed); }
  void set_members(const std::vector<std::string>& names) {
    const MutexLock lock(network.mutex);
    const cluster::Ring ring(names);
    for (const std::string& name : names) {
      network.rings[name] = ring;
      network.losses[name].follow({names.begin(), names.end()}, {}, SteadyTime() + age());
    }
  }
  void set_ring(const std::string& node, const std::vector<std::string>& names) {
    const MutexLock lock(network.mutex);
    network.rings[node] = cluster::Ring(names);
  }
  void set_unreachable(std::set<std::string> names) {
    const MutexLock lock(network.mutex);
    network.unreachable = std::move(names);
  }
  void set_loses_answers(bool loses) {
    const MutexLock lock(network.mutex);
    network.loses_answers = loses;
  }
  static double value_at(size_t second) {
    return static_cast<double>(second) + (second >= 2 ? jump : 0);
  }
  void scrape(AggregateNode& node, size_t pod) const {
    const Values values = {
        {fmt::format("c_total,job={},pod={}", pod / 2, pod), value_at(seconds_passed)}};
    CHECK(
        sample_text::send(*receiver_of(node.harness), node.store, began_ms + age() / 1ms, values));
  }
  // A node that is alone scrapes all pods.
  void pass(int seconds) {
    for (; seconds > 0; --seconds, ++seconds_passed) {
      std::vector<AggregateNode*> sharing;
      for (AggregateNode& node : nodes) {
        if (!node.scrapes || node.is_paused) continue;
        const bool is_alone = node.view()->ring.names().size() == 1;
        for (size_t pod = 0; is_alone && pod < 2 * jobs; ++pod) scrape(node, pod);
        if (!is_alone) sharing.push_back(&node);
      }
      for (size_t pod = 0; !sharing.empty() && pod < 2 * jobs; ++pod)
        scrape(*sharing[(pod + seconds_passed) % sharing.size()], pod);
      for (AggregateNode& node : nodes)
        if (!node.is_paused) node.pass(1s);
    }
  }

  // Each result must be up to date, and must always have risen as fast as its inputs.
  void check_rates() {
    pass(20);
    const MutexLock lock(network.mutex);
    for (size_t job = 0; job < jobs; ++job) {
      INFO("job ", job);
      const auto& points = network.backend[fmt::format("c_total,job={}", job)];
      REQUIRE(points.size() > 2);
      CHECK(points.rbegin()->first >= began_ms + age() / 1ms - 8000);
      for (auto last = points.lower_bound(began_ms + 2000), next = std::next(last);
           next != points.end(); last = next++) {
        const double rise = next->second - (next->second < last->second ? 0 : last->second);
        REQUIRE(rise * 1000 / static_cast<double>(next->first - last->first) ==
                doctest::Approx(2).epsilon(0.01));
      }
    }
  }
  void check_totals() {
    check_rates();
    const MutexLock lock(network.mutex);
    CHECK(network.backend.size() == jobs);
    CHECK(network.refused == 0);
    for (const auto& [name, points] : network.backend) {
      const auto [time_ms, total] = *points.rbegin();
      CHECK_MESSAGE(total == 2 * value_at(static_cast<size_t>(time_ms - began_ms) / 1000), name);
    }
  }

  Fixture() {
    set_members({"a", "b", "c"});
    for (const char* name : {"a", "b", "c"}) nodes.emplace_back(network, name, age());
    // All nodes serve before the first of them asks.
    for (AggregateNode& node : nodes) node.pass(0s);
    pass(13);
  }
};

}  // namespace prometheus::aggregate::on_nodes
}  // namespace alloy
