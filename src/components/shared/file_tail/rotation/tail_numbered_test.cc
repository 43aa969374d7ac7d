// Tests names that only the log's own text shows to be rotated, such as a.1.log or 20240131-a.log.
#include <cstdlib>

#include <doctest/doctest.h>

#include "base/testing/large_test.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {

TEST_CASE("the log of a worker with the same banner is never taken for a rotated file") {
  struct Row {
    std::string_view step;
    std::string_view lines;
  };
  for (const Row& row : {
           Row{"true", ""},
           Row{"echo one >> a.log", "one "},
           Row{"mv a.log a.log.1; echo banner > a.log", "banner "},
           Row{"mv a.log a.log.1; gzip a.log.1; echo one > a.log", "one "},
           Row{"cp a.log a.log.1; echo one > a.log", "one "},
           Row{"cp a.log a.log.1; gzip a.log.1; echo one > a.log", "one "},
           Row{"cp a.2.log a.4.log; echo one > a.log", "one "},
       }) {
    for (const bool is_running : {true, false}) {
      CAPTURE(row.step);
      CAPTURE(is_running);
      const TestFolder folder;
      folder.write("banner\n");
      std::optional<Run> run(folder);
      std::string lines;
      const auto go_on = [&](std::initializer_list<std::string_view> steps) {
        lines += run->read();
        run->collector->lines.clear();
        if (!is_running) run.reset();
        run_steps(folder, steps);
        if (!is_running) run.emplace(folder);
      };
      go_on({"printf 'banner\\nforeign\\n' > a.2.log", row.step});
      go_on({"echo two >> a.log", "echo banner > a.3.log"});
      go_on({"echo foreign >> a.3.log; echo foreign > a.5.log", "cp a.log a.log.2; : > a.log"});
      CHECK(lines + run->read() == fmt::format("banner {}two ", row.lines));
    }
  }
}

TEST_CASE("a short log of a neighbour doesn't count as read when the log is gone") {
  const TestFolder folder;
  folder.write("a long line\n");
  Run(folder).read();
  run_steps(folder, {"echo short > a-2.log", "rm a.log; echo new > a.log"});
  Run run(folder);
  run.read();
  CHECK(run.read_with(*run.make_tail(PositionKey{folder.path + "/a-2.log", "{}"})) == "new short ");
}

TEST_CASE("a first copy with a number shows the log's names, even if it lacks the last lines") {
  for (const std::string_view compress : {"true", "gzip a.1.log"}) {
    CAPTURE(compress);
    const TestFolder folder;
    folder.write("one\n");
    std::optional<Run> run(folder);
    run->read();
    run_steps(folder, {"cp a.log a.1.log", "echo two >> a.log"});
    CHECK(run->read() == "one two ");
    run.reset();
    run_steps(folder, {"echo three > a.log", compress, "mv a.1.log* a.2.log$(ls | grep -o .gz)",
                       "cp a.log a.1.log", "echo four > a.log"});
    CHECK(Run(folder).read() == "three four ");
  }
}

TEST_CASE("a numbered copy from before the first start waits for its log to see the truncation") {
  const TestFolder folder;
  run_steps(folder, {"echo one > a.log", "cp a.log a.1.log", "echo two >> a.log"});
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key == folder.key() ? run.tail : nullptr;
  };
  run.read();
  const auto copy = run.make_tail(PositionKey{folder.path + "/a.1.log", "{}"});
  run_steps(folder, {"echo three > a.log"});
  run.read_with(*copy);
  run.read();
  CHECK(run.read_with(*copy) == "one two three ");
}

TEST_CASE("an old file with the log's banner keeps no loss from being counted") {
  const TestFolder folder;
  run_steps(folder, {"echo banner > a.log.1", "echo banner > a.log"});
  Run run(folder);
  run.read();
  run_steps(folder, {"echo one >> a.log; cp a.log a.log00001", "echo two > a.log"});
  run.read();
  CHECK(run.tail->counters().lost_bytes > 0);
}

TEST_CASE("an old file with the log's banner doesn't hide the log's archive") {
  const TestFolder folder;
  run_steps(folder, {"echo banner > a.log.2", "echo banner > a.log"});
  Run(folder).read();
  run_steps(folder, {"echo one >> a.log; mv a.log a.1.log; gzip a.1.log", "echo banner > a.log"});
  CHECK(Run(folder).read() == "one banner ");
}

TEST_CASE("a log that is named like a rotated file doesn't wait after several truncations") {
  const TestFolder folder;
  const PositionKey key{folder.path + "/a-5433.log", "{}"};
  run_steps(folder, {"echo one > a-5433.log"});
  std::optional<Run> run(folder);
  run->read_with(*run->make_tail(key));
  run.reset();
  run_steps(folder, {"cp a-5433.log a-5433.log.2; echo two > a-5433.log",
                     "cp a-5433.log a-5433.log.1; echo three > a-5433.log"});
  run.emplace(folder);
  run->environment.find_target = [&](const PositionKey& log) {
    return log == folder.key() ? run->tail : nullptr;
  };
  CHECK(run->read_with(*run->make_tail(key)) == "two three ");
}

TEST_CASE("the next file of a hard link is no copy, although it has only the header yet") {
  class Rotator final : public LogsReceiver {
   public:
    Result<> receive(const LogBatch&) override {
      if (folder != nullptr)
        run_steps(*std::exchange(folder, nullptr), {"echo header > a.log.2; ln -f a.log.2 a.log"});
      return {};
    }
    const TestFolder* folder = nullptr;
  };
  const TestFolder folder;
  run_steps(folder, {"printf 'header\\none\\n' > a.log.1; ln a.log.1 a.log"});
  Run run(folder);
  const auto rotator = std::make_shared<Rotator>();
  rotator->folder = &folder;
  run.set_receivers({run.collector, rotator});
  CHECK(run.read() == "header one header ");
}

TEST_CASE("the next file of a hard link is found, although it was seen before it was linked") {
  const TestFolder folder;
  run_steps(folder, {"echo one > a.20240101; ln a.20240101 a.log"});
  Run run(folder);
  run.read();
  run_steps(folder, {": > a.20240102"});
  run.read();
  run_steps(folder, {"ln -f a.20240102 a.log; echo two >> a.log",
                     "echo three > a.20240103; ln -f a.20240103 a.log"});
  CHECK(run.read() == "one two three ");
}

TEST_CASE("a worker beside an empty log is no loss") {
  const TestFolder folder;
  folder.write("");
  Run run(folder);
  run.read();
  run_steps(folder, {"echo foreign > a.2.log", "echo one > a.log"});
  CHECK(run.read() == "one ");
  CHECK(run.tail->counters().lost_bytes == 0);
}

TEST_CASE("a restart finds the log's names in an archive whose file had a target of its own") {
  const TestFolder folder;
  folder.write("header\none\n");
  std::optional<Run> run(folder);
  run->read();
  run_steps(folder, {"cp a.log a.1.log", "echo header > a.log"});
  run->read();
  CHECK(run->read_with(*run->make_tail(PositionKey{folder.path + "/a.1.log", "{}"})) ==
        "header one header ");
  run.reset();
  run_steps(folder,
            {"gzip a.1.log; mv a.1.log.gz a.2.log.gz", "echo two >> a.log; cp a.log a.1.log",
             "gzip a.1.log", "printf 'header\\nthree\\n' > a.log"});
  FileTable table;
  Run next(folder, [] {}, false, &table);
  CHECK(next.read() == "two header three ");
}

TEST_CASE("the name under which a log's text turns up is the form of its rotated files" *
          large_test()) {
  for (const std::string_view name : {"a.log0000$n", "a.log.2026122$n.bak", "2026122$n-a.log",
                                      "a.log.$n.old", "a.2026122$n", "a.log-old-$n"}) {
    for (const std::string_view rotate : {"mv a.log $f", "mv a.log $f; gzip $f", "cp a.log $f",
                                          "cp a.log $f; gzip $f", "ln a.log $f; rm a.log"}) {
      for (const bool is_running : {true, false}) {
        CAPTURE(fmt::format("{}, {}, {}", name, rotate, is_running));
        const TestFolder folder;
        run_steps(folder, {"echo leftover > a.log.1", "echo one > a.log"});
        std::optional<Run> run(folder);
        run->read();
        run->collector->lines.clear();
        if (!is_running) run.reset();
        for (const int n : {1, 2, 3})
          run_steps(folder, {fmt::format("n={}; f={}; echo $n >> a.log; {}", n, name, rotate),
                             ": > a.log"});
        folder.write("last\n");
        if (!is_running) run.emplace(folder);
        CHECK(run->read() == "1 2 3 last ");
        CHECK(run->tail->counters().lost_bytes == 0);
      }
    }
  }
}

TEST_CASE("a renamed log proves any form that has its name, but not with other digits in it") {
  TestFolder folder;
  folder.log = folder.path + "/db-1.log";
  folder.write("one\n");
  Run(folder).read();
  run_steps(folder, {"mv db-1.log old-db-1.7.txt; echo two > db-1.log; echo foreign > db-2.log",
                     "mv db-1.log old-db-1.8.txt; mv db-2.log old-db-2.8.txt; : > db-2.log",
                     "echo three > db-1.log"});
  CHECK(Run(folder).read() == "two three ");
}

TEST_CASE("the rotated files of a neighbour with the same banner prove nothing, and lose nothing") {
  for (const std::string_view other :
       {"a2.log", "a-2.log", "a-error.log", "2-a.log", "a.log.err"}) {
    for (const std::string_view step : {"rm a.log", ": > a.log", "mv a.log a.log.1.old"}) {
      CAPTURE(fmt::format("{}, {}", other, step));
      const TestFolder folder;
      folder.write("banner\n");
      Run(folder).read();
      run_steps(folder, {fmt::format("f={}; for n in 1 2; do echo banner > $f; echo foreign >> $f; "
                                     "mv $f $f.$n.old; done; gzip $f.1.old; : > $f",
                                     other),
                         step, "echo one > a.log"});
      Run run(folder);
      CHECK(run.read() == "one ");
      CHECK(run.tail->counters().lost_bytes == 0);
    }
  }
}

TEST_CASE("files that may have been passed over, and can't be attributed, are counted") {
  struct Row {
    std::string_view first;
    std::string_view second;
  };
  for (const Row& row : {
           Row{"rm a.log", "mv a.log a.log00002"},
           Row{"rm a.log", "mv a.log 20261222-a.log; gzip 20261222-a.log"},
           Row{"mv a.log 20261221.txt", "mv a.log 20261222.txt"},
           Row{"mv a.log a.log.Mon", "mv a.log a.log.Tue"},
           Row{"mv a.log a.log.31Jan", "mv a.log a.log.01Feb"},
       }) {
    CAPTURE(row.second);
    const TestFolder folder;
    folder.write("one\n");
    Run(folder).read();
    run_steps(folder, {row.first, "echo passed > a.log", row.second, "echo two > a.log"});
    std::optional<Run> run(folder);
    CHECK(run->read() == "two ");
    CHECK(run->tail->counters().lost_bytes == 7);
    run.emplace(folder);
    run->read();
    CHECK(run->tail->counters().lost_bytes == 0);
  }
}

TEST_CASE("a file is counted if only a header was read, and the log has that again") {
  for (const std::string_view rotate :
       {"cp a.log a.log00001", "cp a.log a.1.log", "cp a.log 20261221-a.log; gzip 2*",
        "ln a.log kept; gzip < a.log > a.log.1.old.gz; : > new; mv new a.log; rm kept"}) {
    CAPTURE(rotate);
    const TestFolder folder;
    folder.write("header\n");
    Run(folder).read();
    run_steps(folder, {"echo one >> a.log", rotate, "printf 'header\\ntwo\\n' > a.log"});
    Run run(folder);
    const std::string lines = run.read();
    CHECK(lines.ends_with("two "));
    CHECK(run.tail->counters().lost_bytes == (lines.contains("one") ? 0 : 4));
  }
}

TEST_CASE("a younger lost file doesn't keep an older one from being counted") {
  const TestFolder folder;
  folder.write("one\n");
  Run(folder).read();
  run_steps(folder, {"rm a.log", "echo xz > a.log.1.xz", "echo passed > a.log",
                     "mv a.log a.log00002", "echo two > a.log"});
  Run run(folder);
  CHECK(run.read() == "two ");
  CHECK(run.tail->counters().lost_bytes == 3 + 7);
}

TEST_CASE("a folder below is searched, whatever lies beside the log and in other folders") {
  for (const std::string_view company : {"echo foreign > a-2.log", "echo leftover > a.log.1",
                                         "mkdir host; echo foreign > host/a.log.2"}) {
    CAPTURE(company);
    const TestFolder folder;
    run_steps(folder, {company, "mkdir prev; echo one > a.log"});
    Run(folder).read();
    run_steps(folder, {"echo two >> a.log; mv a.log prev/a.log.2; gzip prev/a.log.2",
                       "echo three > a.log; mv a.log prev/a.log.1; gzip prev/a.log.1",
                       "mkdir -p host; echo foreign > host/a.log.1", "echo four > a.log"});
    CHECK(Run(folder).read() == "two three four ");
  }
}

TEST_CASE("a short log that is replaced by its copy twice goes on, whichever inode it gets") {
  const TestFolder folder;
  folder.write("one\n");
  Run(folder).read();
  run_steps(folder, {"cp a.log new; echo two >> new", "mv new a.log",
                     "cp a.log new; echo three >> new", "mv new a.log"});
  CHECK(Run(folder).read() == "two three ");
}

TEST_CASE("a log looks at no dated file of another log") {
  const TestFolder folder;
  run_steps(folder, {"touch 20240131-a.log 2024-02-01T10_a.log 20240131-b.log 20240131-b-a.log"});
  Directories directories;
  for (const char* proven : {"", "20240130-a.log"}) {
    const RotationContext around{directories, {folder.log}, proven, true};
    const auto all = [](std::string_view) { return true; };
    CHECK(around.pick(*directories.list(folder.path), "a.log", all).size() == 2);
  }
}

TEST_CASE("a rotated file that was restored and rotated further isn't read again") {
  const TestFolder folder;
  std::optional<Run> run;
  const auto read_as = [&](const char* ending) {
    run.emplace(folder);
    run->environment.find_target = [&](const PositionKey& log) {
      return log == folder.key() ? run->tail : nullptr;
    };
    const auto rotated = run->make_tail(PositionKey{folder.log + ending, "{}"});
    run->read_with(*rotated);
    run->read();
    return run->read_with(*rotated);
  };
  run_steps(folder, {"echo old > a.log.1", "echo one > a.log"});
  CHECK(read_as(".1").contains("old"));
  run.reset();
  run_steps(folder, {"cp -p a.log.1 a.log.2; rm a.log.1"});
  CHECK(read_as(".2").empty());
}

TEST_CASE("a rotated file that is unpacked into a target isn't read again, even with a new time") {
  const TestFolder folder;
  folder.write(many("a"));
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& log) {
    return log == folder.key() ? run.tail : nullptr;
  };
  run.read();
  run_steps(folder, {"mv a.log a.log.1; gzip a.log.1; echo one > a.log"});
  run.read();
  run.clock.advance(20s);
  run.read();
  std::ofstream unpacked(folder.log + ".1");
  unpacked << many("a").substr(0, 1200) << std::flush;
  const auto rotated = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  run.read();
  run.read_with(*rotated);
  unpacked << many("a").substr(1200);
  unpacked.close();
  run.read();
  CHECK(brief(run.read_with(*rotated)) == "[a] one ");
  run_steps(folder, {"echo late >> a.log.1"});
  CHECK(brief(run.read_with(*rotated)) == "[a] one late ");
}

TEST_CASE("rotated files are read although their numbers have gaps, as those of hours do") {
  for (const std::string_view numbers : {"06 12", "18 00", "1 4", "9 10", "100 103"}) {
    for (const std::string_view rotate : {"mv a.log $f", "mv a.log $f; gzip $f", "cp a.log $f",
                                          "cp a.log $f; gzip $f", "mv a.log $f; touch $f"}) {
      INFO(numbers, ": ", rotate);
      const TestFolder folder;
      folder.write("one\n");
      Run(folder).read();
      run_steps(folder,
                {fmt::format("set {}; f=a.log.$1; {}", numbers, rotate), "echo two > a.log",
                 fmt::format("set {}; f=a.log.$2; {}", numbers, rotate), "echo end > a.log"});
      Run run(folder);
      CHECK(run.read() == "two end ");
      CHECK(run.tail->counters().lost_bytes == 0);
    }
  }
}

TEST_CASE("the copies of an empty log are read if their numbers begin at 9") {
  const TestFolder folder;
  folder.write("");
  Run(folder).read();
  run_steps(folder, {"echo one > a.log; cp a.log a.log.10", "echo two > a.log; cp a.log a.log.9",
                     "echo end > a.log"});
  CHECK(Run(folder).read() == "one two end ");
}

TEST_CASE("a neighbour with a number that no rotation has given is not read") {
  for (const std::string_view rotate : {"mv a.log a.log.1", "mv a.log a.log.1; gzip a.log.1",
                                        "cp a.log a.log.1", "rm a.log", "true"}) {
    for (const std::string_view then : {"true", "echo foreign >> a.log.42", "gzip a.log.42"}) {
      for (const bool is_running : {true, false}) {
        INFO(rotate, ", ", then, ", running: ", is_running);
        const TestFolder folder;
        folder.write("one\n");
        std::optional<Run> run(folder);
        run->read();
        run->collector->lines.clear();
        if (!is_running) run.reset();
        run_steps(folder, {"echo foreign > a.log.42", rotate, "echo two > a.log", then});
        if (!is_running) run.emplace(folder);
        CHECK(run->read() == "two ");
        run_steps(folder, {"mv a.log a.log.0", "echo three > a.log"});
        CHECK(run->read() == "two three ");
      }
    }
  }
}

TEST_CASE("a passed file with a proven name is read or counted although it was written to late") {
  struct Row {
    std::string_view names;
    std::string_view lines;
    uint64_t lost;
  };
  for (const Row& row : {Row{"a.2.log a.1.log", "two late end ", 0},
                         Row{"a.log.2.old a.log.1.old", "two late end ", 0},
                         Row{"a.log00001 a.log00002", "end ", 9}}) {
    CAPTURE(row.names);
    const TestFolder folder;
    folder.write("one\n");
    Run(folder).read();
    run_steps(folder, {fmt::format("set {}; mv a.log $1; echo two > a.log; mv a.log $2; "
                                   "echo end > a.log; sleep 0.05; echo late >> $2",
                                   row.names)});
    Run run(folder);
    CHECK(run.read() == row.lines);
    CHECK(run.tail->counters().lost_bytes == row.lost);
  }
}

TEST_CASE("a numbered neighbour with the log's banner is no copy, and is counted") {
  const TestFolder folder;
  folder.write("banner\n");
  Run run(folder);
  run.read();
  run_steps(folder, {"printf 'banner\\nforeign\\n' > a.log.42", "echo one >> a.log"});
  CHECK(run.read() == "banner one ");
  CHECK(run.tail->counters().lost_bytes == 8);
}

}  // namespace alloy::file_tail
