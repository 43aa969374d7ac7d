// Tests loki.source.docker with an engine that leaves rotated files out of its answers.
#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/linux/other_threads.h"
#include "component/testing/component_harness.h"
#include "components/loki/shared/testing/test_collector.h"
#include "components/loki/source/docker/testing/fake_engine.h"
#include "components/shared/positions.h"

namespace alloy {

extern const ComponentType loki_source_docker;

namespace loki {
namespace {

struct RotatedLog {
  using Texts = std::vector<std::string>;

  // `stored` has the position in each file that an earlier run has left.
  explicit RotatedLog(const std::map<std::string, std::string>& stored = {}) {
    const std::filesystem::path folder = docker.make_options().data_path;
    std::filesystem::create_directories(folder);
    for (const auto& [name, position] : stored)
      std::ofstream(folder / name) << write_positions({{{"cursor-a", "{}"}, position}});
    docker.services().add(store);
    docker.variables().set("next", encapsulate<LogsReceiver>(collector));
    engine.set_local_driver();
    engine.set_logs("a", logged(1));
    set_job("j");
  }
  void set_job(std::string_view job) {
    REQUIRE(docker.update(
        fmt::format("host = \"{}\"\nforward_to = [next]\n"
                    "targets = [{{__meta_docker_container_id = \"a\", job = \"{}\"}}]",
                    engine.url(), job)));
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

// A small compressed log of an old engine is polled.
struct PolledLog : RotatedLog {
  PolledLog() {
    engine.is_old = true;
    engine.set_framed();
  }
  // The clock waits for the other threads, so that no open line becomes due on a busy machine.
  void pass_time_until(const std::function<bool()>& condition) {
    REQUIRE(docker.wait_until([&] {
      docker.clock().advance(1s);
      wait_until_other_threads_sleep(1s);
      return condition();
    }));
  }
  // Returns when the present logs have been read. That may take two requests.
  void poll() {
    const size_t count = engine.sinces().size() + 3;
    pass_time_until([&] { return engine.sinces().size() >= count; });
  }

  const std::string head = std::string(16 << 10, 'h');
  const std::string middle = std::string(16 << 10, 'm');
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

TEST_CASE("a position that is only a second loses no archive, and notices a deleted one") {
  std::map<std::string, std::string> stored = {{"positions.yml", "2"}};
  const std::string of_second = "1970-01-01T00:00:02.1Z 2\n";
  std::string archives = RotatedLog::logged(1) + of_second + "1970-01-01T00:00:02.2Z 3\n";
  std::string current = RotatedLog::logged(4);
  int first = 2;
  SUBCASE("it is Grafana Alloy's") {}
  SUBCASE("a kill has left the exact position behind") {
    stored["positions_exact.yml"] = "1000000000 1";
  }
  SUBCASE("the log was rotated within that second") { current = "1970-01-01T00:00:02.3Z 4\n"; }
  SUBCASE("the oldest archive begins within that second") {
    archives.erase(0, archives.find(of_second));
  }
  SUBCASE("the archive of that second is gone") {
    archives = RotatedLog::logged(3);
    first = 3;
  }
  RotatedLog log(stored);
  log.engine.set_archives(archives);
  log.engine.set_logs("a", current);
  log.docker.start();
  log.first_sinces(3);
  RotatedLog::Texts expected;
  for (int n = first; n <= 4; ++n) expected.push_back(RotatedLog::received(n));
  CHECK(log.collector->lines() == expected);
  CHECK(log.docker.metric("loki_source_docker_log_gaps_total") == (first == 2 ? 0 : 1));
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

TEST_CASE_FIXTURE(PolledLog, "a long line stays whole if its beginning moves into an archive") {
  std::string job = "j";
  SUBCASE("its reader stays") {}
  SUBCASE("another reader begins at the position") { job = "k"; }
  engine.set_logs("a", frame_of(1, 1, "1\n") + frame_of(1, 2, head) + frame_of(2, 3, "3\n"));
  docker.start();
  poll();
  engine.rotate("a", frame_of(1, 2, middle));
  set_job(job);
  poll();
  engine.set_logs("a", frame_of(1, 2, middle) + frame_of(1, 2, "end\n"));
  poll();
  const std::string whole = fmt::format("{{job=\"{}\"}} {}{}end", job, head, middle);
  CHECK((collector->lines() == Texts{received(1), received(3), whole}));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == 0);
  CHECK(engine.sinces().back() == "2");
}

TEST_CASE_FIXTURE(PolledLog, "the middle of a long line isn't taken for its beginning") {
  engine.set_logs("a", frame_of(1, 1, "1\n"));
  docker.start();
  poll();
  engine.set_archives(frame_of(1, 1, "1\n") + frame_of(1, 2, head));
  engine.set_logs("a", frame_of(1, 2, middle));
  poll();
  std::string expected = "{job=\"j\"} " + head + middle;
  SUBCASE("the line ends") {
    engine.set_logs("a", frame_of(1, 2, middle) + frame_of(1, 2, "end\n"));
    expected += "end";
  }
  SUBCASE("it stays open for a minute") {}
  pass_time_until([&] { return collector->lines().size() >= 2; });
  poll();
  CHECK((collector->lines() == Texts{received(1), expected}));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == 0);
  CHECK(engine.sinces().back() == "1");
}

TEST_CASE_FIXTURE(PolledLog, "long lines of both outputs stay whole across a rotation") {
  engine.set_logs("a", frame_of(2, 1, head) + frame_of(1, 2, head));
  docker.start();
  poll();
  const std::string current = frame_of(2, 1, "1\n") + frame_of(1, 2, middle);
  engine.rotate("a", current);
  poll();
  engine.set_logs("a", current + frame_of(1, 2, "2\n"));
  poll();
  const std::string start = "{job=\"j\"} " + head;
  CHECK((collector->lines() == Texts{start + "1", start + middle + "2"}));
}

}  // namespace loki
}  // namespace alloy
