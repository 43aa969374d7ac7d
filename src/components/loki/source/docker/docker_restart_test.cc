// Tests what several runs of loki.source.docker hand on to each other.
#include <filesystem>
#include <fstream>
#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "components/loki/shared/testing/test_collector.h"
#include "components/loki/source/docker/container_tail.h"
#include "components/loki/source/docker/testing/fake_engine.h"
#include "signals/relabel.h"

namespace alloy {

extern const ComponentType loki_source_docker;

namespace loki {
namespace {

struct DockerRun {
  // `former` is null for the first run.
  DockerRun(FakeEngine& engine, std::string_view targets, DockerRun* former) {
    docker.services().add(store);
    docker.variables().set("next", encapsulate<LogsReceiver>(collector));
    const std::string folder = docker.make_options().data_path;
    std::filesystem::create_directories(folder);
    if (former != nullptr) std::filesystem::copy(former->docker.make_options().data_path, folder);
    REQUIRE(docker.update(
        fmt::format("host = \"{}\"\nforward_to = [next]\ntargets = {}", engine.url(), targets)));
    docker.start();
  }
  bool wait_for(size_t lines) {
    return docker.wait_until([&] {
      docker.clock().advance(1s);
      return collector->lines().size() >= lines;
    });
  }

  SeriesStore store;
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>(store);
  ComponentHarness docker{loki_source_docker};
};

}  // namespace

TEST_CASE("a run that ends before its discovery answers forgets no container") {
  FakeEngine engine;
  for (const char* id : {"a", "b"}) engine.set_logs(id, "1970-01-01T00:00:01Z one\n");
  DockerRun first(engine, R"([{__meta_docker_container_id = "a", job = "j"},
                              {__meta_docker_container_id = "b", job = "j"}])",
                  nullptr);
  REQUIRE(first.wait_for(2));
  first.docker.stop();
  const size_t looked = engine.looks();
  DockerRun brief(engine, "[]", &first);
  // The look at the second container shows that the run is through with the first.
  REQUIRE(brief.docker.wait_until([&] { return engine.looks() >= looked + 2; }));
  brief.docker.stop();
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z last words\n");
  engine.set_finished("1970-01-01T00:00:02Z");
  DockerRun last(engine, "[]", &brief);
  REQUIRE(last.wait_for(1));
  CHECK(last.collector->lines() == std::vector<std::string>{R"({job="j"} last words)"});
}

TEST_CASE("an empty line is counted once, although the engine sends it again") {
  constexpr std::string_view targets = R"([{__meta_docker_container_id = "a", job = "j"}])";
  constexpr std::string_view counter = "loki_source_docker_empty_lines_total";
  const std::string log = "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z \n";
  FakeEngine engine;
  engine.set_logs("a", log);
  DockerRun first(engine, targets, nullptr);
  REQUIRE(first.docker.wait_until([&] { return first.docker.metric(counter) == 1; }));
  first.docker.stop();
  engine.set_logs("a", log + "1970-01-01T00:00:03Z \r\n1970-01-01T00:00:04Z two\n");
  DockerRun next(engine, targets, &first);
  REQUIRE(next.wait_for(1));
  next.docker.stop();
  CHECK(next.collector->lines() == std::vector<std::string>{R"({job="j"} two)"});
  CHECK(next.docker.metric(counter) == 1);
}

TEST_CASE("a line is asked for although its time is behind that of the other output") {
  constexpr std::string_view targets = R"([{__meta_docker_container_id = "a", job = "j"}])";
  const std::string log = frame_of(2, 1, "old\n") + frame_of(1, 4, "a\n") + frame_of(1, 5, "b\n");
  FakeEngine engine;
  engine.set_framed();
  engine.set_logs("a", log);
  DockerRun first(engine, targets, nullptr);
  REQUIRE(first.wait_for(3));
  first.docker.stop();
  const size_t asked = engine.sinces().size();
  engine.set_logs("a", log + frame_of(2, 4, "late\n") + frame_of(1, 6, "c\n"));
  DockerRun next(engine, targets, &first);
  REQUIRE(next.wait_for(2));
  next.docker.stop();
  CHECK(engine.sinces()[asked] == "4");
  CHECK(next.collector->lines() == std::vector<std::string>{R"({job="j"} late)", R"({job="j"} c)"});
}

TEST_CASE("a new target is stored at once, so that a kill leaves no ended container unread") {
  FakeEngine engine;
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  DockerRun run(engine, R"([{__meta_docker_container_id = "a", job = "j"}])", nullptr);
  const std::string path = run.docker.make_options().data_path + "/targets.yml";
  CHECK(run.docker.wait_until([&] { return std::filesystem::exists(path); }));
}

}  // namespace loki
}  // namespace alloy
