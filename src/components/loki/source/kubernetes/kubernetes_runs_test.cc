// Tests how loki.source.kubernetes accounts for the runs of a container during a stop.
#include <filesystem>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/loki/shared/testing/test_collector.h"
#include "components/shared/testing/fake_api_server.h"
#include "services/cluster/cluster.h"

namespace alloy {

extern const ComponentType loki_source_kubernetes;

namespace loki::runs_test {
namespace {

constexpr std::string_view running = R"("state":{"running":{}})";
constexpr std::string_view waiting =
    R"("state":{"waiting":{}},)"
    R"("lastState":{"terminated":{"finishedAt":"2024-01-01T00:00:09Z"}})";
constexpr const char* log_path = "/api/v1/namespaces/d/pods/p/log";
constexpr const char* first_line = "2024-01-01T00:00:01Z one";
constexpr const char* later_line = "2024-01-01T00:00:08Z later\n";
constexpr const char* deleted = "unable to retrieve container logs for containerd://1";

struct FixedCluster final : Cluster {
  std::shared_ptr<const ClusterView> view() const override {
    return std::make_shared<ClusterView>(shown);
  }
  Subscription subscribe(std::function<void()>) override { return {}; }
  ClusterView shown;
};

// One start of the component, with the positions of the one before.
struct Start {
  Start(Start* former, int restarts, std::string_view state, std::string_view meta = "",
        std::string_view uid = "u") {
    server.answer_with("/version", R"({"gitVersion":"v1.31.0"})");
    set_pod(restarts, state, meta);
    source.services().add<SeriesStore>(store);
    source.services().add<Cluster>(cluster);
    source.variables().set("next", encapsulate<LogsReceiver>(collector));
    std::filesystem::create_directories(source.make_options().data_path);
    if (former != nullptr)
      std::filesystem::copy(former->source.make_options().data_path,
                            source.make_options().data_path);
    set_target(uid);
  }
  void set_pod(int restarts, std::string_view state, std::string_view meta) {
    server.answer_with(
        "/api/v1/namespaces/d/pods/p",
        fmt::format(R"({{"metadata":{{{}}},)"
                    R"("status":{{"containerStatuses":[{{"name":"c","restartCount":{},{}}}]}}}})",
                    meta, restarts, state));
  }
  void set_target(std::string_view uid, std::string_view more = "") {
    REQUIRE(source.update(
        R"(targets = [{__meta_kubernetes_namespace = "d", __meta_kubernetes_pod_name = "p", )"
        R"(__meta_kubernetes_pod_container_name = "c", )" +
        fmt::format("__meta_kubernetes_pod_uid = \"{}\"}}]\n{}", uid, more) +
        fmt::format("\nforward_to = [next]\nclient {{\napi_server = \"{}\"\n}}", server.url())));
  }
  // Runs until the current log has been read, and returns the number of gaps.
  double gaps_with(std::string log) {
    server.answer_with(log_path, std::move(log));
    source.start();
    REQUIRE(source.wait_until([&] {
      source.clock().advance(100ms);
      return server.count("&follow=true") >= 2;
    }));
    source.stop();
    return source.metric("loki_source_kubernetes_log_gaps_total");
  }

  kubernetes::FakeApiServer server;
  FixedCluster cluster;
  SeriesStore store;
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>(store);
  ComponentHarness source{loki_source_kubernetes};
};

}  // namespace

TEST_CASE("loki.source.kubernetes counts once each run that was deleted during a stop") {
  Start ended(nullptr, 1, waiting);
  CHECK(ended.gaps_with(std::string(first_line) + "\n") == 0);
  Start midway(nullptr, 1, running);
  midway.server.add_log_line(log_path, first_line);
  midway.source.start();
  REQUIRE(midway.source.wait_until(
      [&] { return midway.source.shown_debug_info().contains("2024-01-01"); }));
  midway.source.stop();

  const struct {
    Start* former;
    int restarts;
    std::string_view state;
    const char* log;
    int gaps;
  } cases[] = {{&ended, 2, running, deleted, 0},    {&ended, 2, waiting, later_line, 0},
               {&ended, 3, running, later_line, 0}, {&ended, 3, running, deleted, 1},
               {&ended, 3, waiting, later_line, 1}, {&ended, 6, running, deleted, 4},
               {&ended, 0, running, later_line, 0}, {&midway, 1, running, deleted, 0},
               {&midway, 2, running, deleted, 1},   {&midway, 2, waiting, later_line, 1},
               {&midway, 3, running, later_line, 1}};
  for (const auto& each : cases) {
    CAPTURE(&each - cases);
    Start next(each.former, each.restarts, each.state);
    CHECK(next.gaps_with(each.log) == each.gaps);
    CHECK(Start(&next, each.restarts, each.state).gaps_with(each.log) == 0);
  }
}

TEST_CASE("a crash between the look at a pod and the request for its log loses no line") {
  Start first(nullptr, 0, running);
  first.gaps_with(std::string(first_line) + "\n");
  for (Start* former : {&first, static_cast<Start*>(nullptr)}) {
    Start next(former, 0, running);
    // The answer stays silent until the container has restarted, and then is the next run's.
    next.server.rotate_log(log_path);
    next.source.start();
    REQUIRE(next.source.wait_until([&] { return next.server.count("&follow=true") == 1; }));
    next.set_pod(1, R"("state":{"running":{"startedAt":"2024-01-01T00:00:08Z"}})", "");
    next.server.answer_with(log_path, std::string(first_line) + "\n2024-01-01T00:00:02Z last\n");
    next.server.add_log_line(log_path, "2024-01-01T00:00:08Z later");
    REQUIRE(next.source.wait_until([&] {
      next.source.clock().advance(100ms);
      return next.collector->lines().size() >= (former != nullptr ? 1U : 2U);
    }));
    CHECK(next.collector->lines().back().ends_with("last\n"));
    CHECK(next.server.count("&previous=true") == 1);
  }
}

TEST_CASE("loki.source.kubernetes counts the lost runs of a pod that was created during a stop") {
  constexpr std::string_view young = R"("creationTimestamp":"2200-01-01T00:00:00Z")";
  constexpr std::string_view old = R"("creationTimestamp":"2001-01-01T00:00:00Z")";
  Start first(nullptr, 2, running, young);
  CHECK(first.gaps_with(later_line) == 0);
  Start next(&first, 3, running, young, "v");
  CHECK(next.gaps_with(later_line) == 2);
  CHECK(Start(&next, 3, running, young, "v").gaps_with(later_line) == 0);
  CHECK(Start(&first, 1, running, young, "v").gaps_with(later_line) == 0);
  CHECK(Start(&first, 3, running, old, "v").gaps_with(later_line) == 0);
  for (const bool has_peers : {false, true}) {
    Start clustered(&first, 3, running, young);
    clustered.cluster.shown.has_had_peers = has_peers;
    clustered.set_target("v", "clustering { enabled = true }");
    CHECK(clustered.gaps_with(later_line) == (has_peers ? 0 : 2));
  }
}

TEST_CASE(
    "loki.source.kubernetes counts the runs that were lost before it took part in a cluster") {
  Start first(nullptr, 1, waiting);
  CHECK(first.gaps_with(std::string(first_line) + "\n") == 0);
  for (const bool has_peers : {false, true}) {
    Start joining(&first, 5, running);
    joining.cluster.shown.is_ready = false;
    joining.cluster.shown.has_had_peers = has_peers;
    joining.set_target("u", "clustering { enabled = true }");
    joining.source.start();
    // Its timers begin together with its first look at the targets.
    REQUIRE(joining.source.wait_until([&] { return joining.source.clock().sleepers() >= 3; }));
    joining.source.stop();
    CHECK(Start(&joining, 5, running).gaps_with(later_line) == (has_peers ? 1 : 2));
  }
}

TEST_CASE("loki.source.kubernetes keeps up with crashes whose only line has no newline") {
  Start crashing(nullptr, 0, waiting);
  crashing.server.answer_with(log_path, "");
  crashing.source.start();
  for (int run = 1; run <= 20; ++run) {
    crashing.set_pod(run, waiting, "");
    crashing.server.answer_with(log_path, fmt::format("2024-01-01T00:{:02}:00Z fatal", run));
    Duration waited{};
    REQUIRE(crashing.source.wait_until([&] {
      crashing.source.clock().advance(100ms);
      waited += 100ms;
      return std::ssize(crashing.collector->lines()) == run;
    }));
    REQUIRE(waited < 20s);
  }
  crashing.source.stop();
}

TEST_CASE("loki.source.kubernetes continues a static pod whose mirror returns with another uid") {
  const std::string mirror = R"(,"annotations":{"kubernetes.io/config.mirror":"h"})";
  constexpr std::string_view same = R"("state":{"running":{"startedAt":"2024-01-01T00:00:01Z"}})";
  constexpr std::string_view anew = R"("state":{"running":{"startedAt":"2024-01-01T00:00:02Z"}})";
  const struct {
    std::string_view state;
    std::string annotations;
    bool continues;
  } cases[] = {{same, mirror, true}, {anew, mirror, false}, {same, "", false}};
  for (const auto& each : cases) {
    CAPTURE(&each - cases);
    Start start(nullptr, 0, same, R"("uid":"u")" + each.annotations);
    start.server.add_log_line(log_path, first_line);
    start.source.start();
    REQUIRE(start.source.wait_until(
        [&] { return start.source.shown_debug_info().contains("2024-01-01"); }));
    start.set_pod(0, each.state, R"("uid":"v")" + each.annotations);
    start.set_target("v");
    REQUIRE(start.source.wait_until([&] {
      start.source.clock().advance(10ms);
      return start.server.count("&follow=true") >= 2;
    }));
    CHECK((start.server.count("&follow=true&sinceTime=") > 0) == each.continues);
  }
}

}  // namespace loki::runs_test
}  // namespace alloy
