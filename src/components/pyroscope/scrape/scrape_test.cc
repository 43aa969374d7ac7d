// pyroscope.scrape as its users see it.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/memory/memory_budget.h"
#include "component/testing/component_harness.h"
#include "components/pyroscope/shared/testing/test_collector.h"

namespace alloy {

extern const ComponentType pyroscope_scrape;

namespace pyroscope {
namespace {

struct Fixture {
  std::atomic<uint64_t> used_bytes = 0;
  MemoryBudget memory{100, real_clock(), [this] { return used_bytes.load(); }};
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>();
  ComponentHarness harness{pyroscope_scrape};
  TestBackend target{harness.executor()};

  Fixture() {
    harness.services().add(memory);
    harness.variables().set("next", encapsulate<ProfilesReceiver>(collector));
    target.set_answer({.headers = {{"Content-Type", "application/octet-stream"}},
                       .body = std::string("\x0a\x02\x08\x01", 4)});
  }
  Result<> update(const std::string& interval, const std::string& kind) {
    return harness.update(fmt::format(R"(
      targets         = [{{"__address__" = "{}", "service_name" = "shop"}}]
      forward_to      = [next]
      scrape_interval = "{}"
      profiling_config {{
        profile.memory {{ enabled = false }}
        profile.block {{ enabled = false }}
        profile.mutex {{ enabled = false }}
        profile.goroutine {{ enabled = false }}
        profile.process_cpu {{ enabled = false }}
        profile.custom "{}" {{
          enabled = true
          path    = "/{}"
        }}
      }})",
                                      target.address(), interval, kind, kind));
  }
  bool eventually(const std::function<bool()>& condition) {
    return harness.wait_until([&] {
      if (condition()) return true;
      harness.clock().advance(1s);
      return false;
    });
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a target is asked at intervals, and its profiles go on as they came") {
  REQUIRE(update("15s", "mine"));
  harness.start();
  REQUIRE(eventually([&] { return collector->taken().size() >= 2; }));
  const auto taken = collector->taken();
  CHECK(taken[0].labels.contains(R"(__name__="mine")"));
  CHECK(taken[0].labels.contains(R"(service_name="shop")"));
  CHECK(taken[0].profiles == std::vector<std::string>{std::string("\x0a\x02\x08\x01", 4)});
  CHECK(harness.shown_debug_info().contains("\"up\""));
}

TEST_CASE_FIXTURE(Fixture, "another interval counts at once, and what is gone is asked no more") {
  REQUIRE(update("1000h", "mine"));
  harness.start();
  REQUIRE(update("10s", "mine"));
  REQUIRE(eventually([&] { return !collector->taken().empty(); }));
  REQUIRE(update("10s", "other"));
  REQUIRE(eventually([&] {
    const auto taken = collector->taken();
    return taken.back().labels.contains(R"(__name__="other")");
  }));
}

TEST_CASE_FIXTURE(Fixture, "a target that fails is down, with the reason") {
  target.set_answer({.status = 404, .body = "no such profile"});
  REQUIRE(update("10s", "mine"));
  harness.start();
  REQUIRE(eventually([&] { return harness.shown_debug_info().contains("\"down\""); }));
  CHECK(harness.shown_debug_info().contains("server returned HTTP status (404) no such profile"));
}

TEST_CASE_FIXTURE(Fixture, "a target whose totals must be kept waits while memory is short") {
  used_bytes = 95;
  REQUIRE(harness.update(fmt::format(R"(
    targets    = [{{"__address__" = "{}"}}]
    forward_to = [next]
    profiling_config {{
      profile.block {{ enabled = false }}
      profile.mutex {{ enabled = false }}
      profile.goroutine {{ enabled = false }}
      profile.process_cpu {{ enabled = false }}
    }})",
                                     target.address())));
  harness.start();
  REQUIRE(eventually([&] { return harness.metric("alloy_scrapes_shed_total") >= 2; }));
  CHECK(collector->taken().empty());
  used_bytes = 0;
  CHECK(eventually([&] { return !collector->taken().empty(); }));
}

TEST_CASE_FIXTURE(Fixture, "pyroscope.scrape is unhealthy while it skips scrapes for memory") {
  used_bytes = 200;
  REQUIRE(update("10s", "mine"));
  harness.start();
  REQUIRE(eventually([&] { return harness.health().state == HealthState::unhealthy; }));
  CHECK(harness.health().message == "scrapes are left out: memory is short");
  used_bytes = 0;
  CHECK(eventually([&] { return harness.health().state == HealthState::healthy; }));
}

TEST_CASE_FIXTURE(Fixture, "a difference that the target has measured is not subtracted again") {
  REQUIRE(harness.update(fmt::format(R"(
    targets    = [{{"__address__" = "{}"}}]
    forward_to = [next]
    profiling_config {{
      profile.memory {{ delta = true }}
      profile.block {{ enabled = false }}
      profile.mutex {{ enabled = false }}
      profile.goroutine {{ enabled = false }}
      profile.process_cpu {{ enabled = false }}
    }})",
                                     target.address())));
  harness.start();
  REQUIRE(eventually([&] { return !collector->taken().empty(); }));
  const auto taken = collector->taken();
  CHECK(target.requests()[0].target == "/debug/pprof/allocs?seconds=14");
  CHECK(taken[0].labels.contains(R"(__delta__="false")"));
  CHECK(taken[0].profiles == std::vector<std::string>{std::string("\x0a\x02\x08\x01", 4)});
}

TEST_CASE_FIXTURE(Fixture, "measuring must end before the next turn") {
  const auto refused = harness.update(R"(
    targets         = []
    forward_to      = []
    scrape_interval = "10s")");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message().contains("delta_profiling_duration"));
}

}  // namespace pyroscope
}  // namespace alloy
