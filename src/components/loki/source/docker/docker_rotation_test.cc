// Tests loki.source.docker with an engine that leaves rotated files out of its answers.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "component/testing/component_harness.h"
#include "components/loki/shared/testing/test_collector.h"
#include "components/loki/source/docker/testing/fake_engine.h"

namespace alloy {

extern const ComponentType loki_source_docker;

namespace loki {
namespace {

struct RotatedLog {
  using Texts = std::vector<std::string>;

  RotatedLog() {
    docker.services().add(store);
    docker.variables().set("next", encapsulate<LogsReceiver>(collector));
    engine.set_local_driver();
    engine.set_logs("a", logged(1));
    REQUIRE(
        docker.update(fmt::format("host = \"{}\"\nforward_to = [next]\n"
                                  "targets = [{{__meta_docker_container_id = \"a\", job = \"j\"}}]",
                                  engine.url())));
  }
  static std::string logged(int n) { return fmt::format("1970-01-01T00:00:0{0}Z {0}\n", n); }
  static std::string received(int n) { return fmt::format("{{job=\"j\"}} {}", n); }
  // Lets time pass until there are so many requests, and returns their `since`.
  Texts first_sinces(size_t count) {
    REQUIRE(docker.wait_until([&] {
      docker.clock().advance(1s);
      return engine.sinces().size() >= count;
    }));
    Texts sinces = engine.sinces();
    sinces.resize(count);
    return sinces;
  }

  FakeEngine engine;
  SeriesStore store;
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>(store);
  ComponentHarness docker{loki_source_docker};
};

}  // namespace

TEST_CASE_FIXTURE(RotatedLog, "a compressed log without its last known line is read anew once") {
  bool is_kept = true;
  SUBCASE("an archive has that line") {}
  SUBCASE("that line is gone") { is_kept = false; }
  docker.start();
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 1; }));
  engine.set_archives(is_kept ? logged(1) + logged(2) : logged(2));
  engine.set_logs("a", logged(3));
  CHECK((first_sinces(5) == Texts{"0", "1", "0", "3", "3"}));
  CHECK((collector->lines() == Texts{received(1), received(2), received(3)}));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == (is_kept ? 0 : 1));
}

TEST_CASE_FIXTURE(RotatedLog, "a log is requested again if its follower has left lines out") {
  // These are written after the request has begun.
  const auto later = [](int n) { return fmt::format("2200-01-01T00:00:0{0}Z {0}\n", n); };
  engine.set_logs("a", later(1) + later(2) + later(3));
  engine.keep_open();  // So only the check can lead to a second request.
  SUBCASE("it has skipped a file") { engine.set_next_answer(later(1) + later(3)); }
  SUBCASE("it is silent in a rotated file") { engine.set_next_answer(later(1)); }
  collector->refuse(10);
  docker.start();
  first_sinces(3);
  CHECK((collector->lines() == Texts{received(1), received(2), received(3)}));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == 0);
}

}  // namespace loki
}  // namespace alloy
