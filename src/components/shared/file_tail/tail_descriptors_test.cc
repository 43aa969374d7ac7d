// Tests how files take turns near the limit of open files.
#include <sys/resource.h>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/testing/large_test.h"
#include "base/testing/wait_until.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {

TEST_CASE("files leave descriptors to others, and those that are read give way" * large_test()) {
  const TestFolder folder;
  folder.write("first\n");
  Run run(folder);
  rlimit before = {};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few = {256, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  std::vector<std::shared_ptr<Tail>> tails;
  for (int i = 0; i < 300; ++i) {
    const std::string path = fmt::format("{}/n{}x.log", folder.path, i);
    std::ofstream(path) << "a\n";
    tails.push_back(run.make_tail(PositionKey{path, "{}"}));
  }
  CHECK(open_file("/dev/null"));
  const auto count_after_reading = [&](char line, int wanted) {
    const SteadyTime end = real_clock().steady() + 60s;
    while (std::ranges::count(run.collector->lines, line) < wanted && real_clock().steady() < end)
      for (const auto& tail : tails) run.read_with(*tail);
    return std::ranges::count(run.collector->lines, line);
  };
  CHECK(count_after_reading('a', 300) == 300);
  for (const auto& tail : tails) {
    const std::string path = tail->key().path;
    std::ofstream(path, std::ios::app) << "b\n";
    if (path.ends_with("0x.log")) std::filesystem::rename(path, path + ".1");
  }
  CHECK(count_after_reading('b', 300) == 300);
  CHECK(count_after_reading('a', 300) == 300);
  ::setrlimit(RLIMIT_NOFILE, &before);
}

namespace {

// Takes all descriptors that files may keep under a limit of 256.
class NoDescriptorsForFiles {
 public:
  explicit NoDescriptorsForFiles(int last = 192) {
    while (taken_.empty() || taken_.back().get() < last) taken_.push_back(*open_file("/dev/null"));
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    const rlimit few = {256, before_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  }
  ~NoDescriptorsForFiles() { ::setrlimit(RLIMIT_NOFILE, &before_); }

 private:
  std::vector<Descriptor> taken_;
  rlimit before_ = {};
};

}  // namespace

TEST_CASE("a log that is rotated and compressed before its first descriptor is read whole") {
  const TestFolder folder;
  folder.write(many("first"));
  folder.let_time_pass();
  std::optional<NoDescriptorsForFiles> shortage(std::in_place);
  Run run(folder);
  CHECK(run.read().empty());
  run_steps(folder, {"mv a.log a.log.1", "echo second >a.log", "gzip a.log.1"});
  shortage.reset();
  CHECK(brief(run.read()) == "[first] second ");
}

TEST_CASE("a file that comes after its target leaves the last descriptors to others") {
  const TestFolder folder;
  Run run(folder);
  std::optional<NoDescriptorsForFiles> shortage(std::in_place);
  folder.write("one\n");
  CHECK(run.read().empty());
  CHECK(run.tail->problem().contains("limit of open files"));
  run_steps(folder, {"mv a.log a.log.1"});
  shortage.reset();
  CHECK(run.read() == "one ");
}

TEST_CASE("a log that is deleted before it can be opened at all counts as vanished") {
  for (const bool is_deleted : {false, true}) {
    for (const bool is_target_first : {false, true}) {
      const TestFolder folder;
      std::optional<Run> run;
      if (is_target_first) run.emplace(folder);
      std::optional<NoDescriptorsForFiles> shortage(std::in_place, 220);
      folder.write("one\n");
      if (!run) run.emplace(folder);
      CHECK(run->read().empty());
      if (is_deleted) run_steps(folder, {"rm a.log"});
      shortage.reset();
      CHECK(run->read() == (is_deleted ? "" : "one "));
      CHECK(run->tail->counters().vanished == (is_deleted ? 1 : 0));
    }
  }
}

TEST_CASE("files take turns through a rotation, while others use their whole reserve" *
          large_test()) {
  // Under the higher limit, all files are still open when the rotation comes.
  for (const rlim_t first_limit : {256U, 1024U}) {
    CAPTURE(first_limit);
    const int logs = first_limit == 256 ? 200 : 150;
    const TestFolder folder;
    Run run(folder);
    rlimit before = {};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
    const auto set_limit = [&](rlim_t files) {
      const rlimit limit = {files, before.rlim_max};
      REQUIRE(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
    };
    set_limit(first_limit);
    std::vector<std::shared_ptr<Tail>> tails;
    for (int i = 0; i < logs; ++i) {
      const std::string path = fmt::format("{}/n{}x.log", folder.path, i);
      std::ofstream(path) << "a\n";
      tails.push_back(run.make_tail(PositionKey{path, "{}"}));
    }
    const auto count = [&](char line) { return std::ranges::count(run.collector->lines, line); };
    const auto read_all = [&](char line) {
      const SteadyTime end = real_clock().steady() + 60s;
      while (count(line) < logs && real_clock().steady() < end)
        for (const auto& tail : tails) run.read_with(*tail);
    };
    read_all('a');
    std::vector<Descriptor> connections;
    while (connections.size() < 60) connections.push_back(*open_file("/dev/null"));
    set_limit(256);
    for (const auto& tail : tails) {
      const std::string path = tail->key().path;
      std::ofstream(path, std::ios::app) << "b\n";
      std::filesystem::rename(path, path + ".1");
      std::ofstream(path) << "c\n";
    }
    read_all('c');
    for (const char line : {'a', 'b', 'c'}) CHECK(count(line) == logs);
    set_limit(before.rlim_cur);
  }
}

TEST_CASE("a file that has given way is still watched, and counted if it goes") {
  const TestFolder folder;
  Executor executor(1);
  const std::unique_ptr<FileEvents> events = *FileEvents::create();
  std::atomic<bool> is_woken = false;
  Run run(folder);
  run.environment.read.events = events.get();
  run.environment.wake = [&](const auto&) { is_woken = true; };
  std::vector<Descriptor> others;
  while (others.empty() || others.back().get() < 178) others.push_back(*open_file("/dev/null"));
  rlimit before = {};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few = {256, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  folder.write("one\n");
  const int next = open_file("/dev/null")->get();
  CHECK(wait_until([&] { return run.read() == "one " && open_file("/dev/null")->get() == next; }));
  ::setrlimit(RLIMIT_NOFILE, &before);
  StopSource stop;
  TaskGroup tasks(executor.strand());
  tasks.spawn(events->run(1ms, stop.get_token()));
  std::filesystem::remove(folder.log);
  CHECK(wait_until([&] { return is_woken.load(); }));
  stop.request_stop();
  executor.run(tasks.join());
  run.read();
  CHECK(run.tail->counters().vanished == 1);
}

}  // namespace alloy::file_tail
