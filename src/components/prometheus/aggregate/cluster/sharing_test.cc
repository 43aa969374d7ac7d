// Tests that each result has one writer and the right values while a cluster changes.
#include "base/testing/large_test.h"
#include "components/prometheus/aggregate/testing/nodes.h"
#include "signals/batch_target.h"

namespace alloy::prometheus::aggregate::on_nodes {

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate stays exact when targets and owners move") {
  nodes.emplace_back(network, "d", age()).scrapes = false;
  pass(2);
  set_members({"a", "b", "c", "d"});
  nodes.back().scrapes = true;
  pass(9);
  nodes.pop_front();  // The others hear of it two seconds later.
  pass(2);
  set_members({"b", "c", "d"});
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "no sum of gauges lacks the targets of a node that doesn't answer" *
                               large_test()) {
  std::string config(sharing_config);
  config.replace(config.find("2s"), 2, "9s") +=
      "max_delay = \"4s\"\nrule {\nmatch = \"g\"\nby = [\"job\"]\n}\n";
  for (AggregateNode& node : nodes)
    REQUIRE(node.harness.update(config + std::string(sharing_rule)));
  // The silences begin at different seconds of the interval.
  for (int second = 0; second < 100; ++second, pass(1)) {
    const bool is_silent = second % 22 >= 14;
    set_unreachable({is_silent ? "c" : ""});
    const Sample report{nullptr, began_ms + age() / 1ms, 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = 1s});
    for (AggregateNode& node : nodes) {
      for (size_t job = 0; job < jobs && !(is_silent && node.name == "c"); ++job)
        CHECK(sample_text::send(*receiver_of(node.harness), node.store, report.timestamp_ms,
                                {{fmt::format("g,job={},pod={}", job, node.name), 1}}));
    }
  }
  const MutexLock lock(network.mutex);
  CHECK(network.backend["g,job=0"].size() > 7);
  for (const auto& [name, points] : network.backend)
    for (const auto& [time_ms, sum] : points) REQUIRE((sum == 3 || !name.starts_with('g')));
}

TEST_CASE_FIXTURE(Fixture, "a new sum of gauges has the targets of a node that doesn't answer" *
                               large_test()) {
  std::string config(sharing_config);
  config.replace(config.find("2s"), 2, "9s") += "max_delay = \"4s\"\n" + std::string(sharing_rule);
  for (AggregateNode& node : nodes) REQUIRE(node.harness.update(config));
  while ((began_ms + age() / 1ms) % 9000 != 2000) pass(1);
  set_unreachable({"c"});
  for (AggregateNode& node : nodes)
    REQUIRE(node.harness.update(config + "\nrule {\nmatch = \"g\"\nby = [\"job\"]\n}\n"));
  const int64_t first_point_ms = began_ms + age() / 1ms + 7000;
  for (int second = 0; second < 40; ++second, pass(1)) {
    if (second == 12) set_unreachable({});
    const Sample report{nullptr, began_ms + age() / 1ms, 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = 1s});
    for (AggregateNode& node : nodes) {
      for (size_t job = 0; job < jobs; ++job)
        CHECK(sample_text::send(*receiver_of(node.harness), node.store, report.timestamp_ms,
                                {{fmt::format("g,job={},pod={}", job, node.name), 1}}));
    }
  }
  const MutexLock lock(network.mutex);
  for (size_t job = 0; job < jobs; ++job) {
    const auto& points = network.backend[fmt::format("g,job={}", job)];
    CHECK(points.contains(first_point_ms));
    for (const auto& [time_ms, sum] : points) CHECK(sum == 3);
  }
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate loses nothing while its owner can't be reached" *
                               large_test()) {
  set_unreachable({"b"});
  pass(25);
  CHECK(nodes.front().harness.health().message.ends_with("b: no route to host"));
  set_unreachable({});
  pass(100);
  check_totals();
  CHECK(nodes.front().harness.health().state == HealthState::healthy);
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate counts samples and totals that come twice once") {
  set_loses_answers(true);
  nodes.back().scrapes = false;
  set_members({"a", "b"});
  set_ring("c", {"a", "b"});
  pass(3);
  set_loses_answers(false);
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate gives no result to a member that lacks it") {
  set_members({"a", "b", "c", "stranger"});
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "an owner of results of prometheus.aggregate needn't have their rule") {
  nodes.emplace_back(network, "d", age(), "").pass(0s);
  set_members({"a", "b", "c", "d"});
  check_totals();
  CHECK(nodes.back().harness.metric("alloy_prometheus_aggregate_results") > 0);
}

TEST_CASE_FIXTURE(Fixture, "what a node with other rules may have sent raw isn't made up for" *
                               large_test()) {
  std::string_view rule = sharing_rule;
  SUBCASE("other rules") { rule = ""; }
  SUBCASE("the same rules") { rule = sharing_rule; }
  nodes.emplace_back(network, "d", age(), rule).pass(0s);
  set_members({"a", "b", "c", "d"});
  for (AggregateNode& node : nodes) node.scrapes = false;
  pass(8);
  AggregateNode& node = nodes.front();
  const SeriesRef series = series_named(node.store, "c_total,job=moved,pod=a");
  for (int second = 0; second < 50; ++second, pass(1)) {
    if (second >= 4 && second < 42) continue;
    const Sample sample{series.get(), began_ms + age() / 1ms, second < 4 ? 0.0 : 1000.0};
    const BatchTargetScope scope(
        nullptr, nullptr, {.reports = {&sample, 1}, .scrape_interval = 1s, .is_shared = true});
    REQUIRE(receiver_of(node.harness)->receive({.samples = {&sample, 1}}));
  }
  const MutexLock lock(network.mutex);
  CHECK(network.backend.at("c_total,job=moved").rbegin()->second == (rule.empty() ? 0 : 1000));
}

TEST_CASE_FIXTURE(Fixture, "prometheus.aggregate says when it lacks the clustering of its scrape") {
  set_members({"a", "b"});
  ComponentHarness& harness = nodes.emplace_back(network, "a", age()).harness;
  REQUIRE(harness.update("forward_to = [next]\ninterval = \"2s\"\n" + std::string(sharing_rule)));
  const BatchTargetScope scope(nullptr, nullptr, {.is_shared = true});
  pass(6);
  CHECK(harness.health().message.contains("clustering isn't enabled here"));
}

TEST_CASE_FIXTURE(Fixture, "a node that is cut off is silent, and later adds a label of its own" *
                               large_test()) {
  set_unreachable({"c"});
  set_members({"a", "b"});
  set_members({"c"});
  pass(100);
  CHECK(nodes.back().harness.health().message.contains("the other nodes are missing"));
  {
    const MutexLock lock(network.mutex);
    CHECK(network.backend.size() == jobs);
  }
  pass(40);
  {
    const MutexLock lock(network.mutex);
    CHECK(network.backend.contains("c_total,alloy_node=c,job=0"));
  }
  set_unreachable({});
  set_members({"a", "b", "c"});
  check_rates();
  const MutexLock lock(network.mutex);
  CHECK(network.refused == 0);
}

TEST_CASE_FIXTURE(Fixture, "of two nodes that lose each other, only one goes on") {
  nodes.pop_back();
  {
    const MutexLock lock(network.mutex);
    network.losses.clear();
  }
  set_members({"a", "b"});
  pass(10);
  set_unreachable({"b"});
  set_members({"a"});
  set_members({"b"});
  check_rates();
  set_unreachable({});
  set_members({"a", "b"});
  check_rates();
  const MutexLock lock(network.mutex);
  CHECK(network.refused == 0);
}

TEST_CASE_FIXTURE(Fixture, "the owner of a result learns that its labels pass on another node") {
  for (AggregateNode& node : nodes)
    REQUIRE(node.harness.update(std::string(sharing_config) +
                                "rule {\nmatch = `{pod!=\"\"}`\nby = [\"job\"]\n}"));
  pass(3);
  for (size_t job = 0; job < jobs; ++job) {
    CHECK(sample_text::send(*receiver_of(nodes.front().harness), nodes.front().store,
                            began_ms + age() / 1ms, {{fmt::format("c_total,job={}", job), 1}}));
  }
  pass(10);
  for (AggregateNode& node : nodes) CHECK(node.harness.health().message.contains("isn't sent"));
}

TEST_CASE_FIXTURE(Fixture, "a node that finds its peers again is silent until they have answered") {
  set_unreachable({"c"});
  set_members({"a", "b"});
  set_members({"c"});
  pass(30);
  set_members({"a", "b", "c"});
  pass(15);
  set_unreachable({});
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "the totals of a node that fails go on from their copies") {
  set_unreachable({"c"});
  nodes.pop_back();
  SUBCASE("on the other nodes") {
    pass(70);
    set_members({"a", "b"});
  }
  SUBCASE("on the same node, if it returns before it is missed") {
    pass(1);
    nodes.emplace_back(network, "c", age()).pass(0s);
    set_unreachable({});
  }
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "a failed node's sums of gauges end, though their rule is gone") {
  const std::string config = std::string(sharing_config) + std::string(sharing_rule);
  for (AggregateNode& node : nodes)
    REQUIRE(node.harness.update(config + "\nrule {\nmatch = \"g\"\nby = [\"job\"]\n}\n"));
  for (int second = 0; second < 40; ++second, pass(1)) {
    const Sample report{nullptr, began_ms + age() / 1ms, 1};
    const BatchTargetScope scope(nullptr, nullptr,
                                 {.reports = {&report, 1}, .scrape_interval = 1s});
    for (size_t job = 0; job < jobs; ++job)
      CHECK(sample_text::send(*receiver_of(nodes.back().harness), nodes.back().store,
                              report.timestamp_ms, {{fmt::format("g,job={},pod=c", job), 1}}));
  }
  set_unreachable({"c"});
  nodes.pop_back();
  for (AggregateNode& node : nodes) REQUIRE(node.harness.update(config));
  pass(10);
  set_members({"a", "b"});
  pass(40);
  const MutexLock lock(network.mutex);
  for (size_t job = 0; job < jobs; ++job)
    CHECK(network.ended.contains(fmt::format("g,job={}", job)));
}

TEST_CASE_FIXTURE(Fixture, "sums of pushed gauges end if a node fails and their rule is removed" *
                               large_test()) {
  int removed_s = 0;
  SUBCASE("before the gauges have come to another node") { removed_s = 20; }
  SUBCASE("before their new owner has sent them") { removed_s = 25; }
  const std::string config = std::string(sharing_config) + std::string(sharing_rule);
  for (AggregateNode& node : nodes)
    REQUIRE(node.harness.update(config + "\nrule {\nmatch = \"g\"\nby = [\"job\"]\n}\n"));
  std::vector<SeriesRef> kept;
  for (int second = 0; second < 45; ++second, pass(1)) {
    if (second == 20) {
      set_unreachable({"c"});
      kept.clear();
      nodes.pop_back();
    }
    if (second == 23) set_members({"a", "b"});
    for (AggregateNode& node : nodes)
      if (second == removed_s) REQUIRE(node.harness.update(config));
    const int64_t time_ms = began_ms + age() / 1ms;
    const BatchFacts::PreviousTime previous = [&](const Series&) {
      return second % 20 == 0 && second < 40 ? INT64_MIN : time_ms - 1000;
    };
    const BatchTargetScope scope(nullptr, nullptr, {.previous_push_ms = &previous});
    AggregateNode& node = nodes.back();
    for (size_t job = 0; job < jobs; ++job) {
      const std::string name = fmt::format("g,job={},pod=p", job);
      kept.push_back(series_named(node.store, name));
      CHECK(sample_text::send(*receiver_of(node.harness), node.store, time_ms, {{name, 1}}));
    }
  }
  const MutexLock lock(network.mutex);
  for (size_t job = 0; job < jobs; ++job)
    CHECK_MESSAGE(network.ended.contains(fmt::format("g,job={}", job)), job);
  CHECK(network.refused == 0);
}

TEST_CASE_FIXTURE(Fixture, "a node sends nothing in a split that only the other side has noticed" *
                               large_test()) {
  set_unreachable({"c"});
  pass(25);
  set_members({"a", "b"});
  pass(110);  // Its copies have expired by then.
  CHECK(nodes.back().harness.health().message.contains("the results wait for a node"));
  set_unreachable({});
  pass(3);
  set_members({"a", "b", "c"});
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "a total goes on after a short split that only one side has noticed" *
                               large_test()) {
  set_unreachable({"c"});
  pass(25);
  set_members({"a", "b"});
  pass(20);
  set_unreachable({});
  set_members({"a", "b", "c"});
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "two nodes that have lost each other don't both go on beside a third" *
                               large_test()) {
  set_ring("a", {"a", "b"});
  set_ring("c", {"b", "c"});
  pass(50);
  set_members({"a", "b", "c"});
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "results wait for samples that are held up on a node that answers" *
                               large_test()) {
  for (AggregateNode& node : nodes) node.scrapes = false;
  for (int second = 0; second < 90; ++second, pass(1)) {
    for (size_t pod = 0; pod < 2 * jobs; ++pod)
      scrape(pod % 2 == 0 ? nodes.front() : nodes.back(), pod);
    const MutexLock lock(network.mutex);
    network.mute =
        second >= 10 && second < 60 ? std::set<std::string>{"c"} : std::set<std::string>();
  }
  for (AggregateNode& node : nodes) node.scrapes = true;
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "results wait for the targets of a new member that doesn't answer" *
                               large_test()) {
  nodes.emplace_back(network, "d", age()).pass(0s);
  set_unreachable({"d"});
  set_members({"a", "b", "c", "d"});
  for (AggregateNode& node : nodes) node.scrapes = false;
  for (int second = 0; second < 80; ++second, pass(1)) {
    for (size_t pod = 0; pod < 2 * jobs; ++pod)
      scrape(pod % 2 == 0 ? nodes.front() : nodes.back(), pod);
    if (second != 60) continue;
    CHECK(nodes.front().harness.health().message.contains("the results wait for a node"));
    set_unreachable({});
  }
  for (AggregateNode& node : nodes) node.scrapes = true;
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "a member that never answers holds the results up for a limited time" *
                               large_test()) {
  set_unreachable({"stranger"});
  set_members({"a", "b", "c", "stranger"});
  pass(120);
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "a new owner counts samples that have overtaken each other in order" *
                               large_test()) {
  nodes.emplace_back(network, "d", age()).pass(0s);
  for (AggregateNode& node : nodes) node.scrapes = false;
  set_members({"a", "b", "c", "d"});
  pass(1);
  for (const AggregateNode& node : nodes) set_ring(node.name, {"d"});
  pass(1);
  const int64_t first_ms = began_ms + age() / 1ms;
  for (int second = 0; second < 20; ++second, pass(1)) {
    AggregateNode& node = second == 0 ? nodes.front() : *std::next(nodes.begin());
    CHECK(sample_text::send(*receiver_of(node.harness), node.store, began_ms + age() / 1ms,
                            {{"c_total,job=moved,pod=a", 1.0 * second}}));
    const MutexLock lock(network.mutex);
    network.mute = {second < 2 ? "a" : ""};
  }
  const MutexLock lock(network.mutex);
  REQUIRE(network.backend.contains("c_total,job=moved"));
  const auto [time_ms, total] = *network.backend["c_total,job=moved"].rbegin();
  CHECK(total * 1000 == static_cast<double>(time_ms - first_ms));
}

TEST_CASE_FIXTURE(Fixture, "a handover doesn't change which sender of a pair counts") {
  AggregateNode& node = nodes.emplace_back(network, "d", age());
  REQUIRE(node.harness.update(std::string(sharing_config) + "replica_label = \"r\"\n" +
                              std::string(sharing_rule)));
  for (AggregateNode& one : nodes) one.scrapes = false;
  set_members({"d"});
  pass(2);
  const int64_t first_ms = began_ms + age() / 1ms;
  for (int second = 0; second < 20; ++second, pass(1)) {
    for (const int lag_ms : {0, 200})
      CHECK(
          sample_text::send(*receiver_of(node.harness), node.store, began_ms + age() / 1ms - lag_ms,
                            {{fmt::format("c_total,job=pair,pod=a,r={}", lag_ms), 1.0 * second}}));
  }
  const MutexLock lock(network.mutex);
  REQUIRE(network.backend.contains("c_total,job=pair"));
  CHECK(network.backend["c_total,job=pair"].begin()->first == first_ms);
}

TEST_CASE_FIXTURE(Fixture,
                  "a node without a disk that fails to join is no second writer" * large_test()) {
  {
    const MutexLock lock(network.mutex);
    network.stranded = {"d"};
  }
  set_members({"d"});
  nodes.emplace_back(network, "d", age());
  check_totals();
}

TEST_CASE_FIXTURE(Fixture, "of nodes that stop together, none takes itself for the last writer") {
  const auto sent = [this] {
    const MutexLock lock(network.mutex);
    network.rings.clear();
    return std::pair(network.backend, network.refused);
  };
  for (size_t pod = 0; pod < 2 * jobs; ++pod) scrape(nodes.front(), pod);
  const auto before = sent();
  nodes.clear();
  CHECK((sent() == before));
}

TEST_CASE_FIXTURE(Fixture, "a node that leaves sends the results whose copies are still missing") {
  set_unreachable({"c"});
  pass(3);
  set_unreachable({});
  set_members({"b", "c"});
  set_ring("a", {"b", "c"});
  nodes.pop_front();
  check_totals();
  const MutexLock lock(network.mutex);
  for (const auto& [name, points] : network.backend) {
    for (int64_t time_ms = began_ms + 4000; time_ms < points.rbegin()->first; time_ms += 2000)
      CHECK_MESSAGE(points.contains(time_ms), name);
  }
}

TEST_CASE_FIXTURE(Fixture, "a node that wakes from a pause doesn't go on with its former totals" *
                               large_test()) {
  AggregateNode& sleeper = nodes.back();
  sleeper.is_paused = true;
  set_unreachable({"c"});
  pass(30);
  set_members({"a", "b"});
  pass(60);
  sleeper.is_paused = false;
  set_unreachable({});
  sleeper.pass(90s);
  pass(15);  // The others still take it for dead.
  set_members({"a", "b", "c"});
  check_rates();
  const MutexLock lock(network.mutex);
  CHECK(network.refused == 0);
}

TEST_CASE_FIXTURE(Fixture, "totals go on if a node restarts while another one doesn't answer" *
                               large_test()) {
  AggregateNode& sleeper = nodes.back();
  sleeper.is_paused = true;
  set_unreachable({"c"});
  pass(2);
  for (const char* name : {"a", "b"}) set_ring(name, {"b", "c"});
  nodes.front().scrapes = false;
  pass(1);
  nodes.pop_front();
  pass(3);
  nodes.emplace_front(network, "a", age()).pass(0s);
  set_members({"a", "b", "c"});
  pass(14);
  SUBCASE("that one is taken for dead") { set_members({"a", "b"}); }
  SUBCASE("that one wakes") {
    sleeper.is_paused = false;
    set_unreachable({});
    sleeper.pass(20s);
  }
  check_totals();
}

}  // namespace alloy::prometheus::aggregate::on_nodes
