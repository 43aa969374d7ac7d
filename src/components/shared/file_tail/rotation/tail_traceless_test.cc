// Tests rotations that leave no trace of the last file, or no new file at all.
#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

struct Story {
  // The steps happen while the program is stopped, or between two of its looks at the log.
  std::string after(std::initializer_list<std::string_view> steps) {
    if (!is_running) run.reset();
    run_steps(folder, steps);
    if (!run) run.emplace(folder);
    run->collector->lines.clear();
    return run->read();
  }
  uint64_t lost_bytes() const { return run->tail->counters().lost_bytes; }

  const bool is_running;
  const TestFolder folder = {};
  std::optional<Run> run = {};
};

}  // namespace

TEST_CASE("an empty log goes on in the folder to which its last text has gone") {
  for (const bool is_running : {false, true}) {
    Story story{is_running};
    CHECK(story.after({"echo one > a.log"}) == "one ");
    CHECK(story.after({"mkdir prev; cp a.log prev/a.log.1", ": > a.log"}).empty());
    CHECK(story.after({"echo two >> a.log", "mv prev/a.log.1 prev/a.log.2; cp a.log prev/a.log.1",
                       ": > a.log", "echo three >> a.log"}) == "two three ");
    CHECK(story.lost_bytes() == 0);
  }
}

TEST_CASE("a file in a folder that an empty log can't prove is counted") {
  Story story{false};
  CHECK(story.after({": > a.log"}).empty());
  CHECK(story.after({"echo one >> a.log", "mkdir prev; cp a.log prev/a.log.1", ": > a.log"}) == "");
  CHECK(story.lost_bytes() == 4);
  CHECK(story.after({"rm prev/a.log.1; gzip < a.log > prev/a.log.1.gz", ": > a.log"}) == "");
  CHECK(story.lost_bytes() == 0);
}

TEST_CASE("the first copy of an empty log is counted if its name needs a proof") {
  for (const bool is_running : {false, true}) {
    for (const std::string_view copy : {"cp a.log a.1.log", "mkdir old; cp a.log old/a.1.log"}) {
      CAPTURE(is_running);
      CAPTURE(copy);
      Story story{is_running};
      CHECK(story.after({": > a.log"}).empty());
      CHECK(story.after({"echo one >> a.log", copy, ": > a.log", "echo two >> a.log"}) == "two ");
      CHECK(story.lost_bytes() == 4);
      CHECK(story.after({"echo three >> a.log"}) == "three ");
      CHECK(story.lost_bytes() == (is_running ? 4 : 0));
    }
  }
}

TEST_CASE("a copy from before the first look at an empty log is no loss") {
  for (const bool is_running : {false, true}) {
    Story story{is_running};
    CHECK(story.after({"echo old > a.log", "cp a.log a.1.log", ": > a.log"}).empty());
    CHECK(story.lost_bytes() == 0);
    CHECK(story.after({"echo one >> a.log"}) == "one ");
    CHECK(story.lost_bytes() == 0);
  }
}

TEST_CASE("a daily log is no copy of an empty log whose rotations give other names") {
  for (const bool is_running : {false, true}) {
    CAPTURE(is_running);
    Story story{is_running};
    CHECK(story.after({"echo one > a.log"}) == "one ");
    CHECK(story.after({"mv a.log a.log.1", ": > a.log"}).empty());
    CHECK(story.after({"echo daily > a-2026-12-30.log", "echo two >> a.log"}) == "two ");
    CHECK(story.lost_bytes() == 0);
  }
}

TEST_CASE("a daily log stays out, however its neighbour is rotated or replaced") {
  for (const bool is_running : {false, true}) {
    for (const std::string_view first : {": > a.log", "echo one > a.log"}) {
      for (const std::string_view packing : {"true", "gzip a-20261230.log"}) {
        for (const std::string_view rotation :
             {"mv a.log a.log.1", "mv a.log a.log.1; gzip a.log.1", "mv a.log a.log-20261230",
              "gzip < a.log > a.log.1.gz; : > a.log", "sleep 0.05; rm a.log"}) {
          // An archive that is made just before the next log begins looks like its rotation.
          if (packing != "true" && rotation.contains("rm")) continue;
          INFO(is_running, ", ", first, ", ", packing, ", ", rotation);
          Story story{is_running};
          story.after({first});
          CHECK(story.after({"echo daily > a-20261230.log", packing, rotation,
                             "echo two >> a.log"}) == "two ");
        }
      }
    }
  }
}

TEST_CASE("a file that was written for a minute is no copy of an empty log") {
  for (const bool is_running : {false, true}) {
    CAPTURE(is_running);
    Story story{is_running};
    CHECK(story.after({": > a.log"}).empty());
    CHECK(story.after({"echo daily > a-2026-12-30.log; touch -d '1 minute' a-2026-12-30.log",
                       "echo one >> a.log"}) == "one ");
    CHECK(story.lost_bytes() == 0);
  }
}

TEST_CASE("a link that is turned leaves its former file to the target that has it now") {
  const TestFolder folder;
  run_steps(folder, {"echo staged > one; : > two; ln -s one a.log"});
  Run run(folder);
  CHECK(run.read() == "staged ");
  std::ofstream writer(folder.path + "/one", std::ios::app);
  const auto add = [&](std::string_view line, Tail& reader) {
    run.collector->lines.clear();
    writer << line << std::endl;
    run.read();
    return run.read_with(reader);
  };
  run_steps(folder, {"ln -sf two a.log"});
  CHECK(add("late", *run.tail) == "late ");
  run_steps(folder, {"ln -s one live.log"});
  const auto live = run.make_tail(PositionKey{folder.path + "/live.log", R"({env="live"})"});
  run.read_with(*live);
  run.read();
  CHECK(add("promoted", *live) == "promoted ");
}

TEST_CASE("a log that is rewritten and then rotated goes on, also before the next one is there") {
  Story story{true};
  CHECK(story.after({"echo one > a.log"}) == "one ");
  CHECK(story.after({"cp a.log new; echo two >> new; mv new a.log",
                     "sleep 0.02; mv a.log a.log.1"}) == "two ");
  CHECK(story.after({"echo three > a.log"}) == "three ");
  CHECK(story.lost_bytes() == 0);
}

TEST_CASE("an archive of an unknown format is counted, although the log was empty") {
  Story story{false};
  CHECK(story.after({"printf older > a.log.1.xz; : > a.log"}).empty());
  CHECK(story.after({"mv a.log.1.xz a.log.2.xz; printf 12345678 > a.log.1.xz", ": > a.log"}) == "");
  CHECK(story.lost_bytes() == 8);
}

TEST_CASE("the reused files of a ring are read in the order of their writing") {
  for (const bool is_running : {false, true}) {
    CAPTURE(is_running);
    Story story{is_running};
    CHECK(story.after({"echo old > ring", "echo old1 > ring.1", "echo old2 > ring.2",
                       "echo old3 > ring.3", "echo old4 > ring.4", "ln ring.3 a.log"}) == "old3 ");
    CHECK(story.after({"echo one > ring.4", "echo two > ring", "echo other > ring.log",
                       "echo three > ring.1; ln -f ring.1 a.log"}) == "one two three ");
    CHECK(story.after({"echo four > ring.2; ln -f ring.2 a.log"}) == "four ");
    CHECK(story.lost_bytes() == 0);
  }
}

TEST_CASE("a new log's rotated file is read although it is compressed during the first search") {
  const TestFolder folder;
  const TestFolder neighbour;
  Run run(neighbour);
  run_steps(folder, {"echo a > a.log; mv a.log a.log.20240101-000000", "echo b > a.log"});
  bool is_rotated = false;
  run.directories.before_listing = [&] {
    if (std::exchange(is_rotated, true)) return;
    run_steps(folder, {"f=a.log.20240101-000000; gzip < $f > $f.gz; rm $f",
                       "mv a.log a.log.20240102-000000; echo c > a.log"});
  };
  std::string lines = run.read_with(*run.make_tail(folder));
  std::ranges::sort(lines);
  CHECK(lines == "   abc");
}

TEST_CASE("an empty log that the kubelet has compressed during a stop hasn't vanished") {
  const TestFolder folder;
  int day = 0;
  const auto rotate = [&] {
    folder.write(many(std::to_string(++day)));
    const std::string last = fmt::format("a.log.2024010{}-000000", day - 1);
    run_steps(folder, {fmt::format("[ ! -e {0} ] || {{ gzip < {0} > {0}.gz; rm {0}; }}", last),
                       fmt::format("mv a.log a.log.2024010{}-000000; : > a.log", day)});
  };
  const auto count_vanished = [&] {
    Run run(folder);
    run.read();
    return run.tail->counters().vanished.load();
  };
  folder.write("");
  count_vanished();
  SUBCASE("it was the first file") {}
  SUBCASE("the file before it was compressed too") {
    rotate();
    count_vanished();
  }
  for (int i = 0; i < 3; ++i) rotate();
  CHECK(count_vanished() == 0);
}

TEST_CASE("a log that was empty at a kill only counts as vanished if its archive may be gone") {
  const TestFolder folder;
  const auto rotate = [&](int day) {
    run_steps(folder,
              {fmt::format("echo day-{} >> a.log", day),
               fmt::format("mv a.log a.log-2024010{0}; : > a.log; gzip a.log-2024010{0}", day)});
  };
  const auto restart = [&] {
    Run run(folder);
    run.read();
    run.clock.advance(1min);  // The archives that were read are finished by then.
    const std::string lines = run.read();
    return fmt::format("{}vanished={}", lines, run.tail->counters().vanished.load());
  };
  folder.write("");
  CHECK(restart() == "vanished=0");
  rotate(1);
  CHECK(restart() == "day-1 vanished=0");
  SUBCASE("all archives are there") {
    rotate(2);
    rotate(3);
    CHECK(restart() == "day-2 day-3 vanished=0");
  }
  SUBCASE("only the last one is kept") {
    rotate(2);
    rotate(3);
    run_steps(folder, {"rm a.log-2024010[12].gz"});
    CHECK(restart() == "day-3 vanished=1");
  }
  SUBCASE("it was deleted") {
    run_steps(folder, {"echo lost >> a.log; : > new; mv new a.log"});
    CHECK(restart() == "vanished=1");
  }
}

}  // namespace alloy::file_tail
