// Several nodes of a cluster in one program: the network between them is a table.
#include <deque>
#include <map>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "services/cluster/cluster_calls.h"

namespace alloy {

extern const ComponentType otelcol_processor_tail_sampling;

namespace otelcol {
namespace {

std::string id_of(int trace) { return fmt::format("{:032x}", trace * 7919 + 1); }

// The network that all nodes share.
struct TestNetwork {
  Mutex mutex;  // It is also held while a node takes a message.
  std::map<std::string, ClusterCalls::Take> takers GUARDED_BY(mutex);
  std::vector<std::string> members GUARDED_BY(mutex);
  bool is_broken GUARDED_BY(mutex) = false;
};

class TestNode final : public Cluster, public ClusterCalls {
 public:
  TestNode(TestNetwork& network, std::string name)
      : network_(network), name_(std::move(name)), harness_(otelcol_processor_tail_sampling) {
    harness_.services().add<Cluster>(*this);
    harness_.services().add<ClusterCalls>(*this);
    use_as_output(harness_.variables(), consumer_);
    REQUIRE(harness_.update(R"(
      decision_wait = "100s"
      policy {
        name = "whole traces"
        type = "span_count"
        span_count {
          min_spans = 3
        }
      }
      clustering {
        enabled = true
      }
      output {
        traces = [test]
      })"));
    harness_.start();
  }

  std::shared_ptr<const ClusterView> view() const override {
    const MutexLock lock(network_.mutex);
    return std::make_shared<const ClusterView>(
        ClusterView{.ring = cluster::Ring(network_.members), .self = name_});
  }
  Subscription subscribe(std::function<void()> changed) override {
    const MutexLock lock(mutex_);
    changed_ = std::move(changed);
    return Subscription([this] {
      const MutexLock relock(mutex_);
      changed_ = nullptr;
    });
  }
  Subscription serve(std::string, Take take) override {
    const MutexLock lock(network_.mutex);
    network_.takers[name_] = std::move(take);
    return Subscription([this] {
      const MutexLock relock(network_.mutex);
      network_.takers.erase(name_);
    });
  }
  Task<Result<>> send(std::string node, std::string, std::string message) override {
    const MutexLock lock(network_.mutex);
    if (network_.is_broken) co_return fail("no route to host");
    if (message.size() > message_bytes_max) co_return fail("message too large");
    const auto taker = network_.takers.find(node);
    if (taker == network_.takers.end()) co_return fail("nobody is there", ErrorKind::not_found);
    co_return taker->second(message);
  }

  void hear_of_change() {
    const MutexLock lock(mutex_);
    if (changed_) changed_();
  }
  void take(const std::string& spans) {
    const std::string encoded = *wire::otlp_from_json(otlp::Signal::traces, spans_json(spans));
    REQUIRE(harness_.exports<ConsumerExports>()->input->receive(
        {.signal = otlp::Signal::traces,
         .encoded = encoded,
         .items = otlp::count_items(otlp::Signal::traces, encoded),
         .delivery = nullptr}));
  }
  double brought_here() const {
    return harness_.metric("otelcol_processor_tail_sampling_cluster_spans_total");
  }
  double waiting() const {
    return harness_.metric("otelcol_processor_tail_sampling_sampling_traces_on_memory");
  }
  size_t kept() const { return consumer_->items(); }
  ComponentHarness& harness() { return harness_; }

 private:
  TestNetwork& network_;
  const std::string name_;
  Mutex mutex_;  // It is also held while changed_ is called.
  std::function<void()> changed_ GUARDED_BY(mutex_);
  const std::shared_ptr<TestConsumer> consumer_ = std::make_shared<TestConsumer>();
  ComponentHarness harness_;
};

class TestCluster {
 public:
  explicit TestCluster(const std::vector<std::string>& nodes) {
    network_.members = nodes;
    for (const std::string& name : nodes) nodes_.emplace_back(network_, name);
    REQUIRE(wait_until(
        [&] {
          const MutexLock lock(network_.mutex);
          return network_.takers.size() == nodes.size();
        },
        0ms));
  }
  TestNode& operator[](size_t index) { return nodes_[index]; }
  TestNetwork& network() { return network_; }

  void set_members(std::vector<std::string> members) {
    {
      const MutexLock lock(network_.mutex);
      network_.members = std::move(members);
    }
    for (TestNode& node : nodes_) node.hear_of_change();
  }
  // Each trace has a span on each of the first three nodes.
  void take_traces(int first, int count) {
    for (int node = 0; node < 3; ++node) {
      std::string spans;
      for (int trace = first; trace < first + count; ++trace) {
        spans += fmt::format(R"({}{{"traceId":"{}","spanId":"{:016x}","name":"s"}})",
                             spans.empty() ? "" : ",", id_of(trace), node + 1);
      }
      nodes_[static_cast<size_t>(node)].take(spans);
    }
  }
  // Until each trace waits at one node only, and nothing moves any more.
  bool wait_until_together(double traces) {
    int polls = 0;
    return wait_until([&] {
      double waiting = 0;
      for (const TestNode& node : nodes_) waiting += node.waiting();
      polls = waiting == traces ? polls + 1 : 0;
      return polls > 50;
    });
  }
  // Time goes on while it waits.
  bool wait_until(const std::function<bool()>& condition, Duration step = 10ms) {
    return nodes_.front().harness().wait_until([&] {
      for (TestNode& node : nodes_) node.harness().clock().advance(step);
      return condition();
    });
  }
  double brought() const {
    double all = 0;
    for (const TestNode& node : nodes_) all += node.brought_here();
    return all;
  }
  size_t kept() const {
    size_t all = 0;
    for (const TestNode& node : nodes_) all += node.kept();
    return all;
  }

 private:
  TestNetwork network_;
  std::deque<TestNode> nodes_;
};

}  // namespace

TEST_CASE("the nodes of a cluster bring the spans of a trace together") {
  TestCluster cluster({"a", "b", "c"});
  cluster.take_traces(0, 50);
  REQUIRE(cluster.wait_until([&] { return cluster.brought() == 100; }));
  CHECK(cluster.kept() == 0);
  REQUIRE(cluster.wait_until([&] { return cluster.kept() == 150; }, 1s));
  for (size_t node = 0; node < 3; ++node) CHECK(cluster[node].kept() > 0);
  // Late spans follow to where their trace was decided.
  cluster.take_traces(0, 50);
  CHECK(cluster.wait_until([&] { return cluster.kept() == 300; }));
}

TEST_CASE("traces that wait, and what was decided, follow to the new owner") {
  TestCluster cluster({"a", "b", "c"});
  for (size_t round = 1; round <= 2; ++round) {
    REQUIRE(cluster.wait_until([&] { return cluster.kept() == 150 * (round - 1); }, 1s));
    cluster.take_traces(50 * static_cast<int>(round), 50);
    REQUIRE(cluster.wait_until(
        [&] { return cluster.brought() == 100.0 * static_cast<double>(round); }));
  }
  // The third one leaves, and has everything brought away when it stops.
  cluster.set_members({"a", "b"});
  cluster[2].harness().stop();
  CHECK(cluster[2].kept() < 150);
  REQUIRE(cluster.wait_until([&] { return cluster.kept() == 300; }, 1s));
  // The third node has decided some of the first traces. By now, the others know which of them are
  // kept.
  for (int trace = 50; trace < 100; ++trace) {
    cluster[0].take(fmt::format(R"({{"traceId":"{}","name":"late"}})", id_of(trace)));
  }
  CHECK(cluster.wait_until([&] { return cluster.kept() == 350; }));
}

TEST_CASE("nodes without the component are left out, and asked again") {
  TestCluster cluster({"a", "b", "c"});
  cluster.set_members({"a", "b", "c", "stranger"});
  cluster.take_traces(0, 50);
  REQUIRE(cluster.wait_until_together(50));
  CHECK(cluster.wait_until([&] { return cluster.kept() == 150; }, 1s));
}

TEST_CASE("a trace that is too large for a message holds up no other") {
  TestCluster cluster({"a", "b", "c"});
  const std::string large(ClusterCalls::message_bytes_max, 'x');
  // At least one of these nodes doesn't own it.
  for (size_t node = 0; node < 2; ++node) {
    cluster[node].take(fmt::format(R"({{"traceId":"{}","name":"{}"}})", id_of(0), large));
  }
  cluster.take_traces(1, 50);
  CHECK(cluster.wait_until([&] { return cluster.brought() == 100; }));
}

TEST_CASE("what can't be brought to its owner is decided where it is") {
  TestCluster cluster({"a", "b", "c"});
  {
    TestNetwork& network = cluster.network();
    const MutexLock lock(network.mutex);
    network.is_broken = true;
  }
  cluster.take_traces(0, 50);
  for (int span = 2; span < 4; ++span) {
    cluster[0].take(fmt::format(R"({{"traceId":"{}","spanId":"{:016x}"}})", id_of(0), span));
  }
  CHECK(cluster.wait_until([&] { return cluster.kept() == 3; }, 1s));
  CHECK(cluster.brought() == 0);
}

}  // namespace otelcol
}  // namespace alloy
