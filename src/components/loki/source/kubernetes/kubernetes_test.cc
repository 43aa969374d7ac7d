#include <filesystem>

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/loki/shared/pod_tail/pod_tailers.h"
#include "components/loki/shared/testing/test_collector.h"
#include "components/shared/kubernetes/times.h"
#include "components/shared/positions.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy {

extern const ComponentType loki_source_kubernetes;

namespace loki {
namespace {

constexpr const char* pod_path = "/api/v1/namespaces/d/pods/p";
constexpr const char* log_path = "/api/v1/namespaces/d/pods/p/log";
constexpr const char* running = R"({"metadata":{"name":"p","uid":"u"},"status":)"
                                R"({"containerStatuses":[{"name":"c","state":{"running":{}}}]}})";
constexpr const char* terminated =
    R"({"metadata":{"name":"p","uid":"u"},"spec":{"restartPolicy":"Never"},"status":)"
    R"({"containerStatuses":[{"name":"c","state":{"terminated":{"exitCode":0}}}]}})";

struct Fixture {
  Fixture() {
    server.answer_with("/version", R"({"gitVersion":"v1.31.0"})");
    server.answer_with(pod_path, running);
    source.services().add<SeriesStore>(store);
    source.variables().set("next", encapsulate<LogsReceiver>(collector));
  }
  void configure(const std::string& targets) {
    REQUIRE(source.update(
        fmt::format("targets = [{}]\nforward_to = [next]\nclient {{\napi_server = \"{}\"\n}}",
                    targets, server.url())));
  }
  static std::string target(const std::string& more_labels = "") {
    return R"({"__meta_kubernetes_namespace" = "d", "__meta_kubernetes_pod_name" = "p", )"
           R"("__meta_kubernetes_pod_container_name" = "c", "__meta_kubernetes_pod_uid" = "u")" +
           more_labels + "}";
  }
  void start() {
    configure(target());
    source.start();
  }
  // Waits until the debug information contains the text, or doesn't.
  bool shows(const std::string& text, bool is_there = true) {
    return source.wait_until([&] { return source.shown_debug_info().contains(text) == is_there; });
  }
  // Moves the clock on while waiting, since retries pause on it.
  bool has_lines(size_t count) {
    return source.wait_until([&] {
      source.clock().advance(1s);
      return collector->lines().size() >= count;
    });
  }

  kubernetes::FakeApiServer server;
  SeriesStore store;
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>(store);
  ComponentHarness source{loki_source_kubernetes};
};

}  // namespace

TEST_CASE(
    "loki.source.kubernetes follows a container's log, and goes on where a connection ended") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01.1Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.disconnect();
  CHECK(f.source.wait_until([&] {
    f.source.clock().advance(1s);
    return f.server.count("&sinceTime=2024-01-01T00%3A00%3A00Z&") >= 1;
  }));
  f.server.add_log_line(log_path, "2024-01-01T00:00:01.1Z two");
  f.server.add_log_line(log_path, "2024-01-01T00:00:01.2Z three");
  REQUIRE(f.has_lines(3));
  f.source.stop();
  CHECK(f.collector->lines() ==
        std::vector<std::string>{
            "{instance=\"d/p:c\", job=\"loki.source.kubernetes.test\"} one\n",
            "{instance=\"d/p:c\", job=\"loki.source.kubernetes.test\"} two\n",
            "{instance=\"d/p:c\", job=\"loki.source.kubernetes.test\"} three\n"});
}

TEST_CASE(
    "loki.source.kubernetes goes on soon after a proxy has cut the connection of a silent log") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  const auto is_settled = [&] { return f.source.clock().sleepers() == 3; };
  for (int i = 0; i < 12; ++i) {
    const size_t connections = f.server.count("&follow=true");
    REQUIRE(f.source.wait_until(is_settled));
    f.source.clock().advance(35s);
    REQUIRE(f.source.wait_until(is_settled));
    const std::string former = f.source.shown_debug_info();
    f.server.disconnect(kubernetes::FakeApiServer::End::abrupt);
    REQUIRE(f.shows(former, false));  // It has the time of the last error.
    REQUIRE(f.source.wait_until(is_settled));
    f.source.clock().advance(20ms);
    REQUIRE(f.source.wait_until([&] { return f.server.count("&follow=true") > connections; }));
  }
}

TEST_CASE("loki.source.kubernetes hands lines on again that a receiver refused") {
  Fixture f;
  f.collector->refuse(2);
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  CHECK(f.collector->lines().size() == 1);
}

TEST_CASE("loki.source.kubernetes keeps its place when labels change") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  REQUIRE(f.source.update(
      fmt::format("targets = [{{\"__pod_namespace__\" = \"d\", \"__pod_name__\" = \"p\", "
                  "\"__pod_container_name__\" = \"c\", \"__pod_uid__\" = \"u\", \"x\" = \"y\"}}]\n"
                  "forward_to = [next]\nclient {{\napi_server = \"{}\"\n}}",
                  f.server.url())));
  REQUIRE(f.source.wait_until([&] { return f.server.count("&follow=true") == 2; }));
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z two");
  REQUIRE(f.has_lines(2));
  CHECK(f.collector->lines().back() ==
        "{instance=\"d/p:c\", job=\"loki.source.kubernetes.test\", x=\"y\"} two\n");
  CHECK(f.collector->lines().size() == 2);
}

TEST_CASE("loki.source.kubernetes keeps its place while a target is missing for a short time") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.configure("");
  REQUIRE(f.shows("d/p:c", false));
  // The log stays silent while the labels change twice.
  f.configure(Fixture::target(R"(, "x" = "yes")"));
  REQUIRE(f.shows("yes"));
  f.configure(Fixture::target());
  REQUIRE(f.shows("yes", false));
  f.server.add_log_line(log_path, "2024-01-01T00:00:02Z two");
  REQUIRE(f.has_lines(2));
  CHECK(f.collector->lines().size() == 2);
  CHECK(f.collector->lines().back().ends_with("two\n"));
}

TEST_CASE("loki.source.kubernetes forgets its place in what has been missing for long") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  // The clock may be moved before the component has noted that the target is gone.
  CHECK(f.source.wait_until([&] {
    f.configure("");
    REQUIRE(f.shows("d/p:c", false));
    f.source.clock().advance(2h);
    f.configure("");
    const size_t requests = f.server.count("&follow=true");
    f.configure(Fixture::target());
    REQUIRE(f.source.wait_until([&] { return f.server.count("&follow=true") > requests; }));
    return f.server.count("&follow=true") - f.server.count("&sinceTime=") == 2;
  }));
}

TEST_CASE("loki.source.kubernetes doesn't begin with a pod whose name another has taken") {
  Fixture f;
  f.server.answer_with(pod_path, R"({"metadata":{"name":"p","uid":"another"}})");
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.configure(Fixture::target(R"(, "__meta_kubernetes_pod_phase" = "Running")"));
  f.source.start();
  REQUIRE(f.shows("another pod has taken its name"));
  f.source.stop();
  CHECK(f.server.count("/log?") == 0);
}

TEST_CASE("loki.source.kubernetes leaves a container alone that has ended") {
  Fixture f;
  f.server.answer_with(pod_path, R"({"metadata":{"name":"p","uid":"another"}})");
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.disconnect();
  CHECK(f.source.wait_until(
      [&] { return f.server.count("/pods/p") - f.server.count("&limitBytes=") >= 3; }));
  f.source.stop();
  CHECK(f.server.count("&follow=true") == 1);
  // The debug information shows up to which time the log was read.
  CHECK(f.source.shown_debug_info().contains("d/p:c"));
}

TEST_CASE("loki.source.kubernetes doesn't read the log of the pod that has taken its pod's name") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  // The connection is cut, so nothing suggests that the container has ended.
  f.server.answer_with(pod_path, R"({"metadata":{"name":"p","uid":"another"}})");
  f.server.disconnect(kubernetes::FakeApiServer::End::abrupt);
  CHECK(f.source.wait_until([&] {
    f.source.clock().advance(1s);
    return f.server.count("/pods/p") >= 2;
  }));
  f.source.stop();
  CHECK(f.server.count("&follow=true") == 1);
}

TEST_CASE("loki.source.kubernetes asks every few seconds for a container that is about to run") {
  Fixture f;
  f.server.answer_with(pod_path,
                       R"({"metadata":{"uid":"u"},"status":{"containerStatuses":)"
                       R"([{"name":"c","state":{"waiting":{"reason":"PodInitializing"}}}]}})");
  f.server.refuse(400, "/log");
  f.start();
  REQUIRE(f.shows("not now"));
  for (int i = 0; i < 30; ++i) {
    REQUIRE(f.source.wait_until([&] { return f.source.clock().sleepers() == 3; }));
    const size_t requests = f.server.count("&follow=true");
    const std::string former = f.source.shown_debug_info();
    f.source.clock().advance(i < 10 ? 400ms : 2000ms);
    REQUIRE(f.shows(former, false));
    REQUIRE(f.source.wait_until([&] { return f.server.count("&follow=true") > requests; }));
  }
}

TEST_CASE("loki.source.kubernetes asks for the previous run of a container that has restarted") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.answer_with(pod_path, R"({"metadata":{"uid":"u"},"status":{"containerStatuses":)"
                                 R"([{"name":"c","restartCount":2,"state":{"running":{}}}]}})");
  f.server.disconnect();
  CHECK(f.source.wait_until([&] {
    f.source.clock().advance(1s);
    return f.server.count("&previous=true&sinceTime=2024-01-01T00%3A00%3A00Z&") == 1;
  }));
  f.server.add_log_line(log_path, "2024-01-01T00:00:02Z two");
  REQUIRE(f.has_lines(2));
  CHECK(f.collector->lines().size() == 2);
}

TEST_CASE("loki.source.kubernetes asks again for a previous run, and counts it if that fails") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.answer_with(pod_path, R"({"metadata":{"uid":"u"},"status":{"containerStatuses":)"
                                 R"([{"name":"c","restartCount":1,"state":{"running":{}}}]}})");
  f.server.refuse(500, "/log");
  f.server.disconnect();
  CHECK(f.source.wait_until([&] {
    f.source.clock().advance(1s);
    return f.source.metric("loki_source_kubernetes_log_gaps_total") == 1;
  }));
  CHECK(f.server.count("&previous=true") == 6);
}

TEST_CASE("loki.source.kubernetes begins with a run that has crashed just before it was found") {
  for (const Duration age : {Duration(0s), Duration(1h)}) {
    Fixture f;
    const int64_t ended = (f.source.clock().wall() - age).time_since_epoch().count();
    f.server.answer_with(pod_path, R"({"status":{"containerStatuses":[{"name":"c",)"
                                   R"("restartCount":1,"lastState":{"terminated":{"finishedAt":")" +
                                       kubernetes::format_time_in_seconds(ended) + R"("}}}]}})");
    f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
    f.start();
    REQUIRE(f.source.wait_until([&] { return f.server.count("&follow=true") == 1; }));
    CHECK(f.server.count("&previous=true") == (age == 0s ? 1 : 0));
  }
}

TEST_CASE("loki.source.kubernetes counts a log that was rotated between two connections") {
  Fixture f;
  f.server.answer_with(
      pod_path, R"({"metadata":{"uid":"u"},"status":{"containerStatuses":[{)"
                R"("name":"c","state":{"running":{"startedAt":"2024-01-01T00:00:00Z"}}}]}})");
  f.server.answer_with(log_path, "2024-01-01T00:00:01Z one\n");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.answer_with(log_path, "2024-01-01T00:00:01Z one\n2024-01-01T00:00:02Z two\n");
  REQUIRE(f.has_lines(2));
  CHECK(f.source.metric("loki_source_kubernetes_log_gaps_total") == 0);
  f.server.answer_with(log_path, "2024-01-01T00:00:09Z nine\n");
  REQUIRE(f.has_lines(3));
  CHECK(f.source.metric("loki_source_kubernetes_log_gaps_total") == 1);
}

TEST_CASE("loki.source.kubernetes is unhealthy while it may not read logs") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.server.refuse(403, "/log");
  f.start();
  REQUIRE(f.source.wait_until([&] { return f.source.health().state == HealthState::unhealthy; }));
  f.server.refuse(0);
  REQUIRE(f.has_lines(1));
  CHECK(f.source.health().state == HealthState::healthy);
}

TEST_CASE("a server before Kubernetes 1.29 misses that logs are rotated") {
  CHECK(misses_rotation("v1.28.3"));
  CHECK(misses_rotation("1.9"));
  CHECK_FALSE(misses_rotation("v1.29.0-eks-1"));
  CHECK_FALSE(misses_rotation("v2.0.0"));
  CHECK_FALSE(misses_rotation("unknown"));
}

TEST_CASE("loki.source.kubernetes reads the log of an ended container on without its target") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.answer_with(pod_path, terminated);
  f.configure("");
  REQUIRE(f.shows("d/p:c", false));
  f.server.add_log_line(log_path, "2024-01-01T00:00:02Z two");
  REQUIRE(f.has_lines(2));
  SUBCASE("and asks once more if the connection breaks") {
    f.server.answer_with(log_path, "2024-01-01T00:00:02Z two\n2024-01-01T00:00:03Z three");
    f.server.disconnect(kubernetes::FakeApiServer::End::abrupt);
    CHECK(f.has_lines(3));
  }
  SUBCASE("and counts a gap if that fails") {
    f.server.refuse(500, "/log");
    f.server.disconnect(kubernetes::FakeApiServer::End::abrupt);
    CHECK(f.source.wait_until([&] {
      f.source.clock().advance(1s);
      return f.source.metric("loki_source_kubernetes_log_gaps_total") == 1;
    }));
  }
}

TEST_CASE("loki.source.kubernetes finishes a container that has ended during a stop") {
  Fixture first;
  first.collector->set_tenant("a");
  first.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  first.start();
  REQUIRE(first.has_lines(1));
  first.source.stop();
  Fixture f;
  std::filesystem::create_directories(f.source.make_options().data_path);
  std::filesystem::copy(first.source.make_options().data_path, f.source.make_options().data_path);
  f.collector->set_tenant("a");
  f.configure("");
  SUBCASE("but not for another tenant") {
    f.collector->set_tenant("b");
    f.server.answer_with(pod_path, terminated);
    f.server.answer_with(log_path, "2024-01-01T00:00:01Z one\n2024-01-01T00:00:02Z two\n");
    f.source.start();
    CHECK(f.source.wait_until([&] {
      f.source.clock().advance(1s);
      return f.source.metric("loki_source_kubernetes_log_gaps_total") == 1;
    }));
    CHECK(f.collector->lines().empty());
  }
  SUBCASE("from its position, under its former labels") {
    f.server.answer_with(pod_path, terminated);
    f.server.answer_with(log_path, "2024-01-01T00:00:01Z one\n2024-01-01T00:00:02Z two\n");
    f.source.start();
    REQUIRE(f.has_lines(1));
    CHECK(f.collector->lines() ==
          std::vector<std::string>{
              "{instance=\"d/p:c\", job=\"loki.source.kubernetes.test\"} two\n"});
  }
  SUBCASE("or counts it if its pod is gone") {
    f.server.refuse(404);
    f.source.start();
    CHECK(f.source.wait_until([&] {
      f.source.clock().advance(1s);
      return f.source.metric("loki_source_kubernetes_log_gaps_total") == 1;
    }));
  }
}

TEST_CASE("loki.source.kubernetes counts a gap if it can't find out why a target is gone") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.refuse(500);
  f.configure("");
  CHECK(f.source.wait_until(
      [&] { return f.source.metric("loki_source_kubernetes_log_gaps_total") == 1; }));
}

TEST_CASE("loki.source.kubernetes asks again for a line that is open while its container runs") {
  Fixture f;
  const std::string open = "2024-01-01T00:00:01Z half";
  f.server.answer_with(log_path, open + "an error that nobody knows");
  f.start();
  // The clock moves in small steps, so that the line's minute doesn't pass.
  const auto passes_until = [&](const auto& condition) {
    return f.source.wait_until([&] {
      f.source.clock().advance(1ms);
      return condition();
    });
  };
  REQUIRE(passes_until([&] { return f.server.count("&follow=true") >= 2; }));
  f.server.answer_with(log_path, open + " way\n");
  REQUIRE(passes_until([&] { return !f.collector->lines().empty(); }));
  CHECK(f.collector->lines().front().ends_with("} half way\n"));
}

TEST_CASE("loki.source.kubernetes doesn't hold an open line for ever") {
  Fixture f;
  f.server.answer_with(log_path, "2024-01-01T00:00:01Z one\n2024-01-01T00:00:02Z half");
  f.start();
  REQUIRE(f.source.wait_until([&] { return f.collector->lines().size() == 1; }));
  f.server.refuse(500, "/log");
  SUBCASE("while the server fails") {}
  SUBCASE("when the target is gone") { f.configure(""); }
  SUBCASE("when the server has only later lines") {
    f.server.answer_with(log_path, "2024-01-01T00:00:03Z three\n");
    f.server.refuse(0);
  }
  REQUIRE(f.has_lines(2));
  CHECK(f.collector->lines()[1].ends_with("} half"));
}

TEST_CASE("a last run that ends while the one before it is read isn't missed") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.answer_with(pod_path, R"({"status":{"containerStatuses":[{"name":"c",)"
                                 R"("restartCount":1,"state":{"terminated":{"exitCode":0}}}]}})");
  f.server.answer_with(log_path, "2024-01-01T00:00:09Z two\n");
  f.server.disconnect();
  CHECK(f.has_lines(2));
}

TEST_CASE("a log isn't asked for again while it may be that of another pod") {
  Fixture f;
  f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
  f.start();
  REQUIRE(f.has_lines(1));
  f.server.refuse(500);
  const size_t asked = f.server.count("/pods/p");
  const size_t followed = f.server.count("&follow=true");
  f.server.disconnect(kubernetes::FakeApiServer::End::abrupt);
  REQUIRE(f.source.wait_until([&] {
    f.source.clock().advance(1s);
    return f.server.count("/pods/p") >= asked + 4;
  }));
  CHECK(f.server.count("&follow=true") == followed);
}

TEST_CASE("loki.source.kubernetes counts a run whose end is out of reach, and only once") {
  // With one restart, only the missing line shows it, as after a start of this program.
  for (const std::string restarts : {"1", "2"}) {
    Fixture f;
    f.server.add_log_line(log_path, "2024-01-01T00:00:01Z one");
    f.start();
    REQUIRE(f.has_lines(1));
    f.server.answer_with(pod_path, R"({"metadata":{"uid":"u"},"status":{"containerStatuses":)"
                                   R"([{"name":"c","state":{"running":{}},"restartCount":)" +
                                       restarts + "}]}}");
    f.server.answer_with(log_path, "2024-01-01T00:00:09Z nine\n");
    f.server.disconnect(kubernetes::FakeApiServer::End::abrupt);
    REQUIRE(f.has_lines(2));
    CHECK(f.source.metric("loki_source_kubernetes_log_gaps_total") == 1);
  }
}

}  // namespace loki
}  // namespace alloy
