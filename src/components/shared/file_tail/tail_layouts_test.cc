// Tests rotations whose files have other places than beside the log under its name.
#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {

TEST_CASE("a log with the number 0 is followed to the higher numbers unless they are workers") {
  for (const std::string_view form : {"b.log.{}", "b.{}.log", "b_{}.log", "b{}.log", "b.{}.0.log",
                                      "b.0.{}.log", "b.log.{}.1", "b{}.log.1"}) {
    CAPTURE(form);
    const auto name = [&](int number) { return fmt::format(fmt::runtime(form), number); };
    const TestFolder folder;
    const auto read = [&] {
      Run run(folder);
      return run.read_with(*run.make_tail(PositionKey{folder.path + "/" + name(0), "{}"}));
    };
    run_steps(folder, {"echo one > " + name(0)});
    read();
    run_steps(folder, {"rm " + name(0), "echo worker > " + name(1), "echo two > " + name(0)});
    CHECK(read() == "two ");
    run_steps(folder, {"mv " + name(0) + " " + name(2), "echo three > " + name(0),
                       "mv " + name(0) + " " + name(1), "echo four > " + name(0)});
    CHECK(read() == "three four ");
  }
}

TEST_CASE("of two logs that are rotated together, neither takes a file of the other") {
  const std::pair<std::string, std::string> pairs[] = {
      {"10.0.0.1", "10.0.0.2"}, {"log.pc", "log.pc-1"},   {"web", "web-2"},
      {"b.log", "b.log_1"},     {"worker.1", "worker.0"}, {"b.log", "b-1.log"}};
  for (const auto& names : pairs) {
    for (const std::string_view rotation : {"mv $f.1 $f.2; mv $f $f.1", "mv $f.1 $f.2; cp $f $f.1",
                                            "mv $f.1.gz $f.2.gz; mv $f $f.1; gzip $f.1"}) {
      CAPTURE(names.second);
      CAPTURE(rotation);
      const auto step = [&](std::string_view first, int round) {
        return fmt::format("for f in {} {}; do ({}) 2>&-; echo $f:{} > $f; done", names.first,
                           names.second, first, round);
      };
      const TestFolder folder;
      const auto read = [&] {
        Run run(folder);
        return run.read_with(*run.make_tail(PositionKey{folder.path + "/" + names.first, "{}"}));
      };
      run_steps(folder, {step("true", 0)});
      read();
      run_steps(folder, {step(rotation, 1), step(rotation, 2)});
      CHECK(read() == fmt::format("{0}:1 {0}:2 ", names.first));
    }
  }
}

TEST_CASE("a log that is rotated by date and size keeps the files behind a day's first one") {
  const TestFolder folder;
  run_steps(folder, {"echo old > a.log.31-01-2024", "echo one > a.log"});
  Run(folder).read();
  run_steps(folder, {"mv a.log a.log.31-01-2024.1", "echo two > a.log",
                     "mv a.log a.log.31-01-2024.2", "echo three > a.log"});
  CHECK(Run(folder).read() == "two three ");
}

TEST_CASE("the open log of a second Java process isn't taken for a copy of the first one's") {
  const TestFolder folder;
  const auto read = [&] {
    Run run(folder);
    return run.read_with(*run.make_tail(PositionKey{folder.path + "/b0.log", "{}"}));
  };
  run_steps(folder, {"echo one > b0.log"});
  read();
  run_steps(folder, {"mv b0.log b1.log; touch b0.log"});
  std::ofstream second(folder.path + "/b0.log.1");
  second << "foreign\n" << std::flush;
  run_steps(folder, {"sleep 1; echo two >> b0.log"});
  CHECK(read() == "two ");
}

TEST_CASE("a copy in a folder for rotated files only adds what the log has lost") {
  for (const std::string copy : {"archive/b.log.1", "app/archive/b.log", "app/2024-01-31/b.log"}) {
    CAPTURE(copy);
    const TestFolder folder;
    run_steps(folder,
              {"mkdir -p archive app/archive app/2024-01-31; seq -f old-%g 0 299 > app/b.log"});
    Run run(folder);
    const auto log = run.make_tail(PositionKey{folder.path + "/app/b.log", "{}"});
    run.environment.find_target = [&](const PositionKey& key) {
      return key == log->key() ? log : nullptr;
    };
    CHECK(brief(run.read_with(*log)) == "[old] ");
    run.collector->lines.clear();
    run_steps(folder, {"echo late >> app/b.log; cp app/b.log " + copy, "echo new > app/b.log"});
    run.read_with(*log);
    CHECK(run.read_with(*run.make_tail(PositionKey{folder.path + "/" + copy, "{}"})) ==
          "new late ");
  }
}

TEST_CASE(
    "a short file in a folder for rotated files is only a copy if the log has lost its text") {
  for (const bool is_truncated : {true, false}) {
    const TestFolder folder;
    folder.write("one\n");
    Run run(folder);
    run.environment.find_target = [&](const PositionKey& key) {
      return key == folder.key() ? run.tail : nullptr;
    };
    run.read();
    run_steps(folder, {"mkdir backup; cp a.log backup", is_truncated ? ": > a.log" : "true"});
    run.read();
    CHECK(run.read_with(*run.make_tail(PositionKey{folder.path + "/backup/a.log", "{}"})) ==
          (is_truncated ? "one " : "one one "));
  }
}

TEST_CASE("a dated neighbour isn't taken for a rotated file of a log that was deleted") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.read();
  run_steps(folder,
            {"rm a.log", "echo foreign > a-2024-01-31.log", "sleep 0.05; echo two > a.log"});
  CHECK(run.read() == "one two ");
}

TEST_CASE("an inherited position finds its file behind an old one and on another disk") {
  for (const std::string_view step :
       {"gzip a.log.2", "for f in a.log*; do cp -p $f copy; mv copy $f; done"}) {
    CAPTURE(step);
    const TestFolder folder;
    run_steps(folder, {"printf 'old\\nold\\n' > a.log.1", "echo one > a.log"});
    run_steps(folder, {"touch positions.yml"});
    run_steps(folder,
              {"echo two >> a.log; mv a.log.1 a.log.3; mv a.log a.log.2",
               "sleep 0.05; echo six > a.log", "mv a.log a.log.1", "echo ten > a.log", step});
    const TestFolder storage;
    Run run(storage);
    run.positions->put(folder.key(), "4");
    run.environment.read.marks->note_positions_time(
        inspect(folder.path + "/positions.yml")->modified_ns);
    CHECK(run.read_with(*run.make_tail(folder)) == "two six ten ");
  }
}

}  // namespace alloy::file_tail
