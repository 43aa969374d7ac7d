// Tests loki.source.kubernetes with a kubelet whose answers miss rotations.
#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/loki/shared/testing/test_collector.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy {

extern const ComponentType loki_source_kubernetes;

namespace loki::rotation_test {
namespace {

constexpr const char* log_path = "/api/v1/namespaces/d/pods/p/log";
// Two belong to the component. The third waits for the next probe or the next connection.
constexpr size_t idle_sleepers = 3;

struct RotatedPod {
  RotatedPod() {
    server.answer_with("/version", R"({"gitVersion":"v1.34.0"})");
    set_state(R"("running":{)");
    source.services().add<SeriesStore>(store);
    source.variables().set("next", encapsulate<LogsReceiver>(collector));
    REQUIRE(source.update(
        R"(targets = [{__meta_kubernetes_namespace = "d", __meta_kubernetes_pod_name = "p", )"
        R"(__meta_kubernetes_pod_container_name = "c", __meta_kubernetes_pod_uid = "u"}])" +
        fmt::format("\nforward_to = [next]\nclient {{\napi_server = \"{}\"\n}}", server.url())));
  }
  void set_state(const std::string& state) {
    server.answer_with("/api/v1/namespaces/d/pods/p",
                       R"({"status":{"containerStatuses":[{"name":"c","state":{)" + state +
                           R"("startedAt":"2024-01-01T00:00:00Z"}}}]}})");
  }
  static std::string line(int second) {
    return fmt::format("2024-01-01T00:00:{0:02}Z {0}", second);
  }
  void write(int second) { server.add_log_line(log_path, line(second)); }
  void start_with(int second) {
    write(second);
    source.start();
    await_lines(1);
  }
  void await_sleepers(size_t count) {
    REQUIRE(source.wait_until([&] { return source.clock().sleepers() == count; }));
  }
  void advance(Duration step) {
    source.clock().advance(step);
    source.wait_until([] { return true; });  // Woken sleepers are counted until they have run.
  }
  // The clock stands still during probes and lookups.
  void pass_until(Duration step, const std::function<bool()>& condition) {
    REQUIRE(source.wait_until([&] {
      const bool is_idle = source.clock().sleepers() == idle_sleepers;
      if (condition()) return true;
      if (is_idle) advance(step);
      return false;
    }));
  }
  // The pod is looked up before and after each connection, and at its first new line.
  void reconnect(Duration step) {
    pass_until(step, [&] { return lookups() >= 4; });
  }
  void await_probe() {
    pass_until(200ms, [&] { return probes() > 0; });
    await_sleepers(idle_sleepers);
  }
  void await_lines(size_t count) {
    REQUIRE(source.wait_until([&] { return collector->lines().size() >= count; }));
    CHECK(collector->lines().size() == count);
  }
  // The receivers refuse the line for a while. Returns the number of probes before it was offered.
  size_t write_stalled(int second, Duration stall) {
    const size_t lines = collector->lines().size();
    collector->refuse(1);
    write(second);
    await_sleepers(idle_sleepers + 1);
    const size_t count = probes();
    advance(stall);
    await_lines(lines + 1);
    return count;
  }
  ptrdiff_t lookups() const {
    return std::ranges::count(server.requests(), "/api/v1/namespaces/d/pods/p");
  }
  size_t probes() const { return server.count("&limitBytes="); }
  double unseen_starts() { return source.metric("loki_source_kubernetes_unseen_starts_total"); }
  double gaps() { return source.metric("loki_source_kubernetes_log_gaps_total"); }

  kubernetes::FakeApiServer server;
  SeriesStore store;
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>(store);
  ComponentHarness source{loki_source_kubernetes};
};

}  // namespace

TEST_CASE_FIXTURE(RotatedPod, "a pod's log that is silent in a rotated file is asked for again") {
  start_with(0);
  server.rotate_log(log_path);
  SUBCASE("with no time for a file between") {
    write(1);
    reconnect(200ms);
    await_lines(2);
    CHECK(gaps() == 0);
  }
  SUBCASE("with time for one") {
    write(20);
    reconnect(3s);
    await_lines(2);
    CHECK(gaps() == 1);
  }
  SUBCASE("while the new file is empty") {
    reconnect(3s);
    pass_until(3s, [&] { return gaps() == 1; });
    write(20);
    await_lines(2);
    CHECK(gaps() == 1);
  }
  CHECK(server.count("&follow=true") == 2);
}

TEST_CASE_FIXTURE(RotatedPod,
                  "a pod's log that grows while its answer is silent is asked for again") {
  start_with(0);
  await_probe();
  server.rotate_log(log_path);
  write(1);
  reconnect(5s);
  await_lines(2);
}

TEST_CASE_FIXTURE(RotatedPod, "a pod's log that has ended in a rotated file is read to its end") {
  start_with(0);
  int second = 1;
  SUBCASE("with no time for a file between") {}
  SUBCASE("with time for one") { second = 20; }
  server.answer_with(log_path, line(second) + "\n");
  set_state(R"("terminated":{"finishedAt":"2024-01-01T00:00:20Z",)");
  server.disconnect();
  REQUIRE(source.wait_until([&] { return lookups() == 3; }));
  reconnect(20ms);
  await_lines(2);
  CHECK(gaps() == 0);
  CHECK(unseen_starts() == (second == 1 ? 0 : 1));
}

TEST_CASE_FIXTURE(RotatedPod,
                  "a pod's last words that begin a file are no gap if they were followed") {
  bool is_followed = true;
  bool is_behind = false;
  SUBCASE("the first answer lacks them") { is_followed = false; }
  SUBCASE("it has them") {}
  SUBCASE("it has them, but was behind") { is_behind = true; }
  if (is_behind) collector->refuse(1);
  server.answer_with(log_path, line(0) + "\n" + (is_followed ? line(20) : ""));
  source.start();
  if (is_behind) {
    await_sleepers(idle_sleepers + 1);
    advance(20s);
  }
  await_lines(1);
  server.answer_with(log_path, line(20));
  pass_until(1ms, [&] { return server.count("&follow=true") >= 3; });
  CHECK(gaps() == (is_followed && !is_behind ? 0 : 1));
}

TEST_CASE_FIXTURE(RotatedPod,
                  "a pod's log that was rotated while its receivers were full is counted") {
  start_with(0);
  int first = 20;
  SUBCASE("the answer goes on with a later file") {}
  SUBCASE("but not a pause within one file") { first = 0; }
  write_stalled(1, 15s);
  server.answer_with(log_path, line(first));
  CHECK(write_stalled(20, 1s) == 0);
  CHECK(write_stalled(21, 1s) == 1);
  CHECK(gaps() == (first == 0 ? 0 : 1));
}

TEST_CASE_FIXTURE(RotatedPod, "a pod's log isn't probed for a while after a probe has failed") {
  start_with(0);
  server.refuse(500, "/log");
  write_stalled(1, 15s);
  for (const int second : {10, 20, 30}) write_stalled(second, 15s);
  CHECK(write_stalled(31, 30s) == 1);
  write_stalled(40, 1s);
  CHECK(write_stalled(41, 1s) == 2);
}

TEST_CASE_FIXTURE(RotatedPod, "a quiet pod's log is probed ever more seldom") {
  start_with(0);
  await_probe();
  const SteadyTime end = source.clock().steady() + 1h;
  pass_until(30s, [&] { return source.clock().steady() >= end; });
  await_sleepers(idle_sleepers);
  // These are the counts with the longest and the shortest pauses that the jitter allows.
  CHECK(probes() >= 9);
  CHECK(probes() <= 12);
  CHECK(server.count("&follow=true") == 1);
  CHECK(gaps() == 0);
  CHECK(unseen_starts() == 0);
}

TEST_CASE_FIXTURE(RotatedPod, "a pod's log that begins later than its container is counted") {
  start_with(5);
  CHECK(unseen_starts() == 1);
  CHECK(gaps() == 0);
}

TEST_CASE_FIXTURE(RotatedPod, "a pod's log that is served before its status is checked later") {
  int second = 0;
  SUBCASE("it begins with its container") {}
  SUBCASE("it begins later") { second = 5; }
  source.clock().advance(std::max<Duration>(WallTime(1'704'067'260s) - source.clock().wall(), 0s));
  set_state(R"("waiting":{)");
  start_with(second);
  CHECK(unseen_starts() == 0);
  set_state(R"("running":{)");
  server.answer_with(log_path, line(second) + "\n");
  server.disconnect();
  REQUIRE(source.wait_until([&] { return lookups() == 3; }));
  pass_until(20ms, [&] { return server.count("&follow=true") >= 3; });
  CHECK(unseen_starts() == (second == 0 ? 0 : 1));
  CHECK(gaps() == 0);
}

TEST_CASE_FIXTURE(RotatedPod, "a pod's log that ends with an empty file is counted") {
  int end = 20;
  std::string last_file;
  SUBCASE("with time for a file between") {}
  SUBCASE("but not without") { end = 1; }
  SUBCASE("nor a quiet one that wasn't rotated") { last_file = line(0) + "\n"; }
  start_with(0);
  server.answer_with(log_path, last_file);
  set_state(fmt::format(R"("terminated":{{"finishedAt":"2024-01-01T00:00:{:02}Z",)", end));
  server.disconnect();
  REQUIRE(source.wait_until([&] { return lookups() == 3; }));
  reconnect(20ms);
  REQUIRE(source.wait_until([&] { return lookups() == 5; }));
  CHECK(unseen_starts() == (end == 20 && last_file.empty() ? 1 : 0));
  CHECK(gaps() == 0);
}

}  // namespace loki::rotation_test
}  // namespace alloy
