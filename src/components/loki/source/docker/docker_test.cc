// loki.source.docker as its users see it, with an engine that answers what a test says.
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

using Lines = std::vector<std::string>;

struct Fixture {
  Fixture() {
    docker.services().add(store);
    docker.variables().set("next", encapsulate<LogsReceiver>(collector));
    RelabelRule rule{.source_labels = {"__meta_docker_container_log_stream"},
                     .target_label = "stream"};
    docker.variables().set("rules", encapsulate<const RelabelRules>(
                                        std::make_shared<const RelabelRules>(std::vector{rule})));
  }
  Result<> update(std::string_view targets, std::string_view more = "") {
    return docker.update(
        fmt::format("host = \"{}\"\nforward_to = [next]\nrelabel_rules = rules\ntargets = {}\n{}",
                    engine.url(), targets, more));
  }
  // Lets time pass until there are so many lines.
  bool wait_for(size_t count) {
    return docker.wait_until([&] {
      docker.clock().advance(1s);
      return collector->lines().size() >= count;
    });
  }

  FakeEngine engine;
  SeriesStore store;
  std::shared_ptr<TestCollector> collector = std::make_shared<TestCollector>(store);
  ComponentHarness docker{loki_source_docker};
};

constexpr std::string_view target_a = "[{__meta_docker_container_id = \"a\", job = \"j\"}]";

}  // namespace

TEST_CASE_FIXTURE(Fixture, "logs of a container are handed on with its labels, and only once") {
  engine.set_logs("a", "1970-01-01T00:00:01.25Z one\n1970-01-01T00:00:02Z two\n");
  REQUIRE(update(target_a, "labels = {x = \"y\"}"));
  docker.start();
  REQUIRE(wait_for(2));
  // The logs of ended containers are requested again. Some engines only know whole seconds.
  engine.set_logs("a",
                  "1970-01-01T00:00:01.25Z one\n1970-01-01T00:00:02Z two\n"
                  "1970-01-01T00:00:02Z twin\n1970-01-01T00:00:02.5Z three\n");
  REQUIRE(wait_for(4));
  CHECK(collector->lines() == Lines{"{job=\"j\", stream=\"stdout\", x=\"y\"} one",
                                    "{job=\"j\", stream=\"stdout\", x=\"y\"} two",
                                    "{job=\"j\", stream=\"stdout\", x=\"y\"} twin",
                                    "{job=\"j\", stream=\"stdout\", x=\"y\"} three"});
  CHECK(docker.wait_until([&] {
    docker.clock().advance(5s);
    return engine.sinces().size() >= 3;
  }));
  CHECK(engine.sinces()[0] == "0");
  CHECK(engine.sinces()[1] == "2");
  CHECK(engine.sinces().back() == "2.500000000");
  CHECK(docker.metric("loki_source_docker_target_entries_total") == 4);
}

TEST_CASE_FIXTURE(Fixture, "last words that the next run's line overtakes are no gap") {
  engine.set_framed();
  engine.set_logs("a", frame_of(2, 1, "fatal"));
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  engine.set_logs("a", frame_of(2, 1, "fatal") + frame_of(1, 2, "again\n"));
  REQUIRE(wait_for(2));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == 0);
}

TEST_CASE_FIXTURE(Fixture, "Podman is asked for a time just before the last line") {
  engine.is_podman = true;
  engine.set_logs("a", "1970-01-01T00:00:02Z one\n");
  REQUIRE(update(R"([{"__meta_docker_container_id" = "a"}])"));
  docker.start();
  REQUIRE(docker.wait_until([&] {
    docker.clock().advance(5s);
    return engine.sinces().size() >= 2;
  }));
  CHECK(engine.sinces()[1] == "1.999999000");
  CHECK(collector->lines().size() == 1);
}

TEST_CASE_FIXTURE(Fixture,
                  "a container that has ended is read once more, whatever its clock says") {
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  engine.set_finished("1970-01-01T00:00:01Z");  // Decades before the collector's time.
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  // It was started again and ended before anybody looked.
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z two\n");
  engine.set_finished("1970-01-01T00:00:02Z");
  REQUIRE(wait_for(2));
  const size_t asked = engine.sinces().size();
  const size_t looked = engine.looks();
  REQUIRE(docker.wait_until([&] {
    docker.clock().advance(5s);
    return engine.looks() >= looked + 3;
  }));
  CHECK(engine.sinces().size() == asked);
}

TEST_CASE_FIXTURE(Fixture, "a long line neither moves the position back nor is passed by it") {
  const std::string bar(16 << 10, '#');
  const std::string begun = frame_of(1, 1, "one\n") + frame_of(2, 2, bar) + frame_of(1, 3, "two\n");
  engine.set_framed();
  engine.set_logs("a", begun + frame_of(3, 4, "the connection breaks"));
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(2));
  engine.set_logs("a", begun + frame_of(1, 4, "three\n") + frame_of(2, 2, "#\n"));
  REQUIRE(wait_for(4));
  CHECK(engine.sinces()[1] == "2");
  // The next line of stderr may be a second older than the latest one of stdout.
  CHECK(docker.wait_until([&] {
    docker.clock().advance(5s);
    return std::ranges::count(engine.sinces(), "3") >= 2;
  }));
  const std::string out = R"({job="j", stream="stdout"} )";
  CHECK(collector->lines() ==
        Lines{out + "one", out + "two", out + "three", R"({job="j", stream="stderr"} #)" + bar});
}

TEST_CASE_FIXTURE(Fixture, "a line that stays open is passed on, and later only its rest") {
  const std::string bar(16 << 10, '#');
  engine.set_framed();
  engine.keep_open();
  engine.set_logs("a", frame_of(1, 1, bar));
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  engine.set_logs("a", frame_of(1, 1, bar) + frame_of(1, 1, "rest\n"));
  engine.end_answer();
  REQUIRE(wait_for(2));
  const std::string out = R"({job="j", stream="stdout"} )";
  CHECK(collector->lines() == Lines{out + bar, out + "rest"});
  CHECK(docker.metric("loki_source_docker_split_lines_total") == 1);
}

TEST_CASE_FIXTURE(Fixture, "a long line outlasts an answer that ends while its container runs") {
  const std::string bar(16 << 10, '#');
  std::string begun = "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z " + bar;
  std::string rest = "1970-01-01T00:00:02Z end\n";
  SUBCASE("with a terminal") {}
  SUBCASE("with frames") {
    engine.set_framed();
    begun = frame_of(1, 2, bar) + frame_of(2, 3, "one\n");
    rest = frame_of(1, 2, "end\n");
  }
  engine.set_logs("a", begun);
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return !collector->lines().empty(); }));
  engine.set_logs("a", begun + rest);
  REQUIRE(wait_for(2));
  CHECK(engine.sinces()[1] <= "2");
  CHECK(collector->lines()[1].ends_with("} " + bar + "end"));
}

TEST_CASE_FIXTURE(Fixture, "lines come once although the engine's clock has been set back") {
  const std::pair<char, int> outputs_and_seconds[] = {{2, 5}, {1, 7}, {1, 2}, {2, 3}, {1, 3},
                                                      {2, 6}, {2, 4}, {1, 8}, {2, 1}, {1, 9}};
  engine.set_framed();
  engine.set_logs("a", "");
  REQUIRE(update(target_a));
  docker.start();
  std::string logs;
  size_t count = 0;
  for (const auto& [output, second] : outputs_and_seconds) {
    // The position is at this line, so the engine leaves out what is before it.
    if (count == 3) logs.erase(0, logs.find("1970-01-01T00:00:07Z") - 8);
    engine.set_logs("a", logs += frame_of(output, second, fmt::format("{}\n", count)));
    // With other labels, a new tail begins at the stored position.
    REQUIRE(update(target_a, fmt::format("labels = {{n = \"{}\"}}", count / 2)));
    REQUIRE(wait_for(count + 1));
    CHECK(collector->lines()[count].ends_with(fmt::format("}} {}", count)));
    REQUIRE(docker.wait_until([&] {
      return docker.metric("loki_source_docker_target_entries_total") > static_cast<double>(count);
    }));
    ++count;
  }
}

TEST_CASE("positions of earlier releases and of Grafana Alloy count for both outputs") {
  char folder[] = "/tmp/docker_places.XXXXXX";
  REQUIRE(mkdtemp(folder) != nullptr);
  std::ofstream(std::string(folder) + "/positions.yml")
      << write_positions({{{"cursor-a", "{}"}, "5"}, {{"cursor-b", "{}"}, "7"}});
  std::ofstream(std::string(folder) + "/positions_exact.yml")
      << write_positions({{{"cursor-a", "{}"}, "5000000001 2"}});
  const auto places = *source_docker::Places::open(folder, nullptr);
  CHECK(places->get("a").since_ns == 5'000'000'001);
  for (const size_t output : {0U, 1U}) {
    CHECK(places->get("a").outputs[output] == source_docker::OutputPlace{5'000'000'001, 2});
    CHECK(places->get("b").outputs[output] == source_docker::OutputPlace{7'000'000'000, 0});
  }
  std::filesystem::remove_all(folder);
}

TEST_CASE_FIXTURE(Fixture, "a container that has ended during a stop is read to its end") {
  collector->set_tenant("a");
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  docker.stop();
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z last words\n");
  engine.set_finished("1970-01-01T00:00:02Z");
  Fixture next;
  std::filesystem::create_directories(next.docker.make_options().data_path);
  std::filesystem::copy(docker.make_options().data_path, next.docker.make_options().data_path);
  REQUIRE(next.docker.update(
      fmt::format("host = \"{}\"\nforward_to = [next]\ntargets = []", engine.url())));
  const auto gaps = [&] { return next.docker.metric("loki_source_docker_log_gaps_total"); };
  bool is_other = false;
  SUBCASE("for its tenant") {}
  SUBCASE("but not for another one") { is_other = true; }
  next.collector->set_tenant(is_other ? "b" : "a");
  next.docker.start();
  REQUIRE((is_other ? next.docker.wait_until([&] { return gaps() == 1; }) : next.wait_for(1)));
  CHECK(next.collector->lines() == (is_other ? Lines{} : Lines{R"({job="j"} last words)"}));
  CHECK(gaps() == (is_other ? 1 : 0));
}

TEST_CASE_FIXTURE(Fixture,
                  "a log that the engine has rotated between two answers counts as a gap") {
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  engine.set_logs("a", "1970-01-01T00:00:03Z three\n");
  REQUIRE(wait_for(2));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == 1);
}

TEST_CASE_FIXTURE(Fixture, "labels for all entries don't choose another target of a container") {
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  REQUIRE(update(R"([{__meta_docker_container_id = "a", port = "1"},
                     {__meta_docker_container_id = "a", port = "5"}])",
                 "labels = {x = \"y\"}"));
  docker.start();
  REQUIRE(wait_for(1));
  CHECK(collector->lines() == Lines{"{port=\"5\", stream=\"stdout\", x=\"y\"} one"});
}

TEST_CASE_FIXTURE(Fixture, "what receivers refuse is handed on once they take it") {
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z two\n");
  collector->refuse(3);
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(2));
  CHECK(collector->lines().size() == 2);
}

TEST_CASE_FIXTURE(Fixture, "other labels of a container do not begin its logs anew") {
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:03Z two\n");
  REQUIRE(update("[{__meta_docker_container_id = \"a\", job = \"k\"}]"));
  REQUIRE(wait_for(2));
  CHECK(collector->lines() ==
        Lines{"{job=\"j\", stream=\"stdout\"} one", "{job=\"k\", stream=\"stdout\"} two"});
}

TEST_CASE_FIXTURE(Fixture, "a container that is stopped and started again goes on in its logs") {
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  engine.set_logs("b", "1970-01-01T00:00:01Z b\n");
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  // discovery.docker only knows containers that run.
  REQUIRE(update("[{__meta_docker_container_id = \"b\"}]"));
  REQUIRE(wait_for(2));
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:03Z two\n");
  REQUIRE(update("[{__meta_docker_container_id = \"a\", job = \"k\"}]"));
  REQUIRE(wait_for(3));
  engine.set_logs("a",
                  "1970-01-01T00:00:01Z one\n1970-01-01T00:00:03Z two\n"
                  "1970-01-01T00:00:04Z three\n");
  REQUIRE(update(target_a));
  REQUIRE(wait_for(4));
  CHECK(collector->lines() == Lines{"{job=\"j\", stream=\"stdout\"} one", "{stream=\"stdout\"} b",
                                    "{job=\"k\", stream=\"stdout\"} two",
                                    "{job=\"j\", stream=\"stdout\"} three"});
}

TEST_CASE_FIXTURE(Fixture, "a container that is gone is left alone until the targets change") {
  REQUIRE(update(target_a));
  docker.start();
  engine.set_logs("b", "1970-01-01T00:00:01Z b\n");
  REQUIRE(update("[{__meta_docker_container_id = \"a\"}, {__meta_docker_container_id = \"b\"}]"));
  REQUIRE(wait_for(1));
  engine.set_logs("a", "1970-01-01T00:00:01Z a\n");
  REQUIRE(update("[{__meta_docker_container_id = \"a\"}]"));
  REQUIRE(wait_for(2));
  CHECK(collector->lines() == Lines{"{stream=\"stdout\"} b", "{stream=\"stdout\"} a"});
}

TEST_CASE_FIXTURE(Fixture, "an open line goes on although the engine has deleted its beginning") {
  const std::string dots(16 << 10, '.');
  std::string logs;
  for (int i = 0; i < 65; ++i) logs += frame_of(2, 1, dots);
  engine.set_framed();
  engine.set_logs("a", logs + frame_of(3, 1, "broken"));
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  engine.set_logs("a", frame_of(2, 1, dots) + frame_of(1, 2, "step\n") + frame_of(2, 1, "done\n"));
  REQUIRE(wait_for(3));
  CHECK(collector->lines().back() == "{job=\"j\", stream=\"stderr\"} done");
}

TEST_CASE_FIXTURE(Fixture, "the log of a container that has ended is read on without its target") {
  const std::string dots(16 << 10, '.');
  engine.set_framed();
  engine.set_logs("a", frame_of(2, 1, dots) + frame_of(1, 2, "step\n"));
  engine.keep_open();
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 1; }));
  engine.set_finished("1970-01-01T00:00:03Z");
  REQUIRE(update("[]"));
  REQUIRE(docker.wait_until([&] { return engine.looks() >= 2; }));
  REQUIRE(wait_for(2));
  CHECK(collector->lines().back().ends_with(dots));
}

TEST_CASE_FIXTURE(Fixture, "arguments that can't work are refused") {
  CHECK(docker.update("host = \"unix:\"\ntargets = []\nforward_to = []").error().message() ==
        "failed to create docker client: unable to parse docker host `unix:`");
  CHECK(update("[]", "refresh_interval = \"0s\"").error().message() ==
        "refresh_interval must be positive, got \"0s\"");
}

TEST_CASE_FIXTURE(Fixture, "an open line is passed on when its container is gone after a break") {
  const std::string dots(16 << 10, '.');
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z " + dots);
  SUBCASE("with a terminal") {}
  SUBCASE("with frames") {
    engine.set_framed();
    engine.set_logs("a", frame_of(1, 1, "one\n") + frame_of(1, 2, dots));
  }
  engine.keep_open();
  engine.end_answer();
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 1; }));
  engine.remove("a");
  REQUIRE(wait_for(2));
  CHECK(collector->lines().back().ends_with("} " + dots));
}

TEST_CASE_FIXTURE(Fixture, "an error of the engine doesn't get into a terminal's open line") {
  const std::string dots(16 << 10, '.');
  const std::string begun = "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z " + dots;
  engine.set_logs("a", begun + "Error grabbing logs: invalid character\n");
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return !collector->lines().empty(); }));
  engine.set_logs("a", begun + "1970-01-01T00:00:02Z end\n");
  REQUIRE(wait_for(2));
  CHECK(collector->lines().back().ends_with("} " + dots + "end"));
}

TEST_CASE_FIXTURE(Fixture, "equal rules that come with a new container restart no other one") {
  for (const char* id : {"a", "b"}) engine.set_logs(id, "1970-01-01T00:00:01Z one\n");
  engine.keep_open();
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 1; }));
  const RelabelRule rule{.source_labels = {"__meta_docker_container_log_stream"},
                         .target_label = "stream"};
  docker.variables().set("rules", encapsulate<const RelabelRules>(
                                      std::make_shared<const RelabelRules>(std::vector{rule})));
  REQUIRE(update(
      R"([{__meta_docker_container_id = "a", job = "j"}, {__meta_docker_container_id = "b"}])"));
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 2; }));
  CHECK(engine.sinces().size() == 2);
}

TEST_CASE_FIXTURE(Fixture, "the rest of an ended container is asked for again, and then counted") {
  engine.set_framed();
  engine.set_logs("a", frame_of(1, 1, "one\n") + frame_of(3, 1, "broken"));
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(wait_for(1));
  engine.set_finished("1970-01-01T00:00:03Z");
  REQUIRE(update("[]"));
  CHECK(docker.wait_until([&] {
    docker.clock().advance(5s);
    return docker.metric("loki_source_docker_log_gaps_total") == 1;
  }));
  CHECK(engine.sinces().size() >= 12);
}

TEST_CASE_FIXTURE(Fixture, "an open line is passed on when the engine has rotated it away") {
  const std::string dots(16 << 10, '.');
  const std::string out = R"({job="j", stream="stdout"} )";
  engine.set_framed();
  engine.keep_open();
  engine.end_answer();
  engine.set_logs("a", frame_of(1, 1, "one\n") + frame_of(1, 2, dots) + frame_of(1, 2, dots) +
                           frame_of(2, 3, "seen\n"));
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 2; }));
  Lines expected = collector->lines();
  expected.push_back(out + dots + dots);
  SUBCASE("nothing is left") { engine.set_logs("a", ""); }
  SUBCASE("its end is left") {
    engine.set_logs("a", frame_of(1, 2, "end\n"));
    expected.push_back(out + "end");
  }
  SUBCASE("a later line is left") {
    engine.set_logs("a", frame_of(1, 4, "later\n"));
    expected.push_back(out + "later");
  }
  REQUIRE(wait_for(expected.size()));
  CHECK((collector->lines() == expected));
}

TEST_CASE_FIXTURE(Fixture, "an engine that fails when a target leaves is asked again for a while") {
  int failures = 1000;
  SUBCASE("it recovers") { failures = 4; }
  SUBCASE("it keeps failing") {}
  SUBCASE("it keeps failing beside an open answer") { engine.keep_open(); }
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n");
  REQUIRE(update(target_a));
  docker.start();
  REQUIRE(docker.wait_until([&] { return collector->lines().size() == 1; }));
  engine.failing_looks = failures;
  engine.set_logs("a", "1970-01-01T00:00:01Z one\n1970-01-01T00:00:02Z last words\n");
  engine.set_finished("1970-01-01T00:00:02Z");
  REQUIRE(update("[]"));
  REQUIRE(docker.wait_until([&] { return engine.looks() >= 2; }));
  REQUIRE(docker.wait_until([&] {
    docker.clock().advance(5s);
    return !docker.shown_debug_info().contains("job");
  }));
  CHECK(collector->lines().size() == (failures == 4 ? 2U : 1U));
  CHECK(docker.metric("loki_source_docker_log_gaps_total") == (failures == 4 ? 0 : 1));
}

TEST_CASE_FIXTURE(Fixture, "a container that is removed before its first read counts as one gap") {
  REQUIRE(update("[]"));
  docker.start();
  for (const char* round : {"fresh", "stale"}) {
    REQUIRE(update(target_a, fmt::format("labels = {{n = \"{}\"}}", round)));
    REQUIRE(docker.wait_until([&] {
      const std::string shown = docker.shown_debug_info();
      return shown.contains(round) && shown.contains("No such container");
    }));
    CHECK(docker.metric("loki_source_docker_log_gaps_total") == 1);
  }
}

}  // namespace loki
}  // namespace alloy
