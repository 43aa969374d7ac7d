#include "components/shared/file_tail/tail.h"

#include <set>

#include <doctest/doctest.h>

#include "base/text.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {

TEST_CASE("a file that was copied, truncated, written to and renamed unseen is read to its end") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.write("two\n");
  folder.rotate_by_copy();
  folder.write("three\n");
  folder.rotate_by_rename();
  SUBCASE("with another one in its place") {
    folder.write("four\n");
    CHECK(Run(folder).read() == "two three four ");
  }
  SUBCASE("with none in its place") {
    CHECK(Run(folder).read() == "two three ");
    folder.write("four\n");
    CHECK(Run(folder).read() == "four ");
  }
}

TEST_CASE("a job's log is read again if only its middle has changed") {
  const TestFolder folder;
  const std::string frame(2000, 'x');
  folder.write(frame + "\npass\n" + frame + "\n");
  Run run(folder);
  const std::string first = run.read();
  run_steps(folder, {"touch a.log"});
  CHECK(run.read() == first);
  folder.write(frame + "\nfail\n" + frame + "\n", std::ios::trunc);
  CHECK(run.read() == first + frame + " fail " + frame + " ");
}

TEST_CASE("a job's log is read again if only its middle has changed during a stop") {
  const TestFolder folder;
  folder.write(many("a") + "pass\n" + many("b"));
  Run(folder).read();
  run_steps(folder, {"touch a.log"});
  CHECK(Run(folder).read().empty());
  SUBCASE("in place") { folder.write(many("a") + "fail\n" + many("b"), std::ios::trunc); }
  SUBCASE("by a new file") { run_steps(folder, {"sed -i s/pass/fail/ a.log"}); }
  {
    const Run killed_before_reading(folder);
  }
  CHECK(brief(Run(folder).read()) == "[a] fail [b] ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a log that is downloaded over itself goes on where it was") {
  const TestFolder folder;
  const std::string line = std::string(2000, 'x') + "\n";
  folder.write(line + line + line);
  Run run(folder);
  const std::string first = run.read();
  std::ofstream download(folder.log);
  for (const std::string& part : {line, line, line + "new\n"}) {
    run.read();
    run.clock.advance(3s);
    run.read();
    download << part << std::flush;
  }
  CHECK(run.read() == first + "new ");
  std::ofstream next_run(folder.log);
  next_run << line << std::string(100, 'y') << " other" << std::endl;
  run.read();
  CHECK(run.read().ends_with("other "));
}

TEST_CASE("a log that is appended to an older archive is read to its end") {
  const TestFolder folder;
  const std::string_view rotate = "gzip -c a.log >> a.log.gz; : > a.log";
  run_steps(folder, {"echo old > a.log", rotate, rotate, "echo one > a.log"});
  std::optional<Run> run(std::in_place, folder);
  run->read();
  run_steps(folder, {"echo two >> a.log", rotate, "echo three >> a.log"});
  CHECK(run->read() == "one two three ");
  CHECK(run->tail->counters().uncopied == 0);
  run->collector->is_full = true;
  run_steps(folder, {"echo four >> a.log", rotate, "echo five >> a.log"});
  SUBCASE("during a stop") {}
  SUBCASE("during an outage and a stop") { run->read(); }
  run.reset();
  run_steps(folder, {rotate, "echo six >> a.log; gzip -c a.log >> a.log.gz"});
  CHECK(Run(folder).read() == "four five six ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a truncation counts as uncopied if several parts of an archive may be its copy") {
  const TestFolder folder;
  run_steps(folder, {"for i in old one; do echo $i | gzip; done > a.log.gz", "echo one > a.log"});
  Run run(folder);
  run.read();
  run_steps(folder, {"echo two >> a.log; gzip -c a.log >> a.log.gz; : > a.log"});
  run.read();
  CHECK(run.tail->counters().uncopied == 1);
}

TEST_CASE("a writer that holds its file through two rotations and a stop loses no line") {
  const TestFolder folder;
  std::ofstream writer(folder.log);
  writer << "one" << std::endl;
  std::optional<Run> run(std::in_place, folder);
  for (const char* step : {"true", "mv a.log a.log.1; echo two > a.log",
                           "mv a.log.1 a.log.2; mv a.log a.log.1; echo three > a.log", "true"}) {
    run_steps(folder, {step});
    run->read();
    run->clock.advance(1h);
  }
  writer << "late" << std::endl;
  CHECK(run->read() == "one two three late ");
  run.reset();
  writer << "later" << std::endl;
  CHECK(Run(folder).read() == "later ");
}

TEST_CASE("archives without an ending are unpacked") {
  const TestFolder folder;
  folder.write("one\n");
  Run(folder).read();
  run_steps(folder, {"echo two >> a.log", "gzip < a.log > a.log.2; rm a.log", "echo three > a.log",
                     "gzip < a.log > a.log.1; rm a.log", "echo four > a.log"});
  CHECK(Run(folder).read() == "two three four ");
}

TEST_CASE("a log that was begun, copied and rotated during a stop is read once") {
  for (const auto& [first, rotate] : {std::pair("mv a.log a.log.4", "mv a.log a.log.1"),
                                      {"mv a.log a.log.4", "cp a.log a.log.1"},
                                      {"cp a.log a.log.4", "mv a.log a.log.1"}}) {
    for (const std::string_view compress : {"true", "gzip a.log.[23]", "gzip a.log.?"}) {
      const std::string story = fmt::format("{}, {}, {}", first, rotate, compress);
      CAPTURE(story);
      const TestFolder folder;
      folder.write("one\n");
      Run(folder).read();
      run_steps(folder, {first, "seq 20000 > a.log", "cp a.log a.log.3", "seq 20001 21000 >> a.log",
                         "cp a.log a.log.2", "seq 21001 22000 >> a.log", rotate, compress,
                         "echo new > a.log"});
      Run run(folder);
      for (int i = 0; i < 3; ++i) run.read();
      std::vector<std::string_view> lines = split(run.collector->lines, ' ');
      std::erase(lines, "");
      CHECK(lines.size() == 22001);
      CHECK(std::set(lines.begin(), lines.end()).size() == 22001);
    }
  }
}

TEST_CASE("two long runs of a job during a stop are both read if only their middles differ") {
  const TestFolder folder;
  folder.write("one\n");
  Run(folder).read();
  run_steps(folder,
            {"mv a.log a.log.3", "(seq 9000; echo pass; seq 9000) > a.log", "mv a.log a.log.2",
             "(seq 9000; echo fail; seq 9000) > a.log", "mv a.log a.log.1", "echo new > a.log"});
  Run run(folder);
  for (int i = 0; i < 3; ++i) run.read();
  for (const char* line : {"pass ", "fail ", "new "}) CHECK(run.collector->lines.contains(line));
}

TEST_CASE("a kill after the new content of a truncated file got its mark loses none of the old") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.write("two\n");
  folder.rotate_by_copy();
  folder.write("three\n");
  {
    const auto marks = *ReadMarks::open(folder.path + "/read_marks");
    auto mark = marks->add(folder.key(), inspect(folder.log)->inode, Head(), 0);
    REQUIRE(mark);
    mark->set_begun_ns(std::chrono::system_clock::now().time_since_epoch() / 1ns);
  }
  SUBCASE("if it stays") {}
  SUBCASE("if it is renamed") { folder.rotate_by_rename(); }
  CHECK(Run(folder).read() == "two three ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a kill while a copied and truncated file is taken up loses none of what it had since") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.write("two\n");
  folder.rotate_by_copy();
  folder.let_time_pass(folder.log + ".1");
  std::ofstream(folder.log + ".5") << "five\n";
  folder.write("three\n");
  // The marks are saved as a kill would leave them in the middle of a search.
  const std::string marks = folder.path + "/read_marks";
  const std::string then = folder.path + "/then";
  const auto keep = [&] {
    std::error_code exists;
    std::filesystem::copy_file(marks, then, exists);
  };
  Run(folder, keep).read();
  REQUIRE(std::filesystem::exists(then));
  std::filesystem::rename(then, marks);
  folder.rotate_by_rename();
  folder.write("four\n");
  const std::string lines = Run(folder).read();
  for (const char* line : {"two ", "three ", "four ", "five "}) {
    CAPTURE(line);
    CHECK(lines.find(line) != std::string::npos);
  }
}

TEST_CASE("the rest of a file that is copied and truncated while it is read is in the copy") {
  const TestFolder folder;
  folder.write("one\n");
  {
    Run run(folder);
    CHECK(run.read() == "one ");
    folder.write("two\n");
    folder.rotate_by_copy();
    folder.write("three\n");
    CHECK(run.read() == "one two three ");
  }
  folder.write("four\n");
  folder.rotate_by_rename();
  CHECK(Run(folder).read() == "four ");
}

TEST_CASE("what was copied between two looks at a file is read, also when the rest of it is gone") {
  const TestFolder folder;
  folder.write("a long first line\n");
  Run run(folder);
  CHECK(run.read() == "a long first line ");
  SUBCASE("when it was truncated before") {
    folder.write("two\n", std::ios::trunc);
    folder.rotate_by_copy();
    folder.write("three\n");
    CHECK(run.read() == "a long first line two three ");
  }
  SUBCASE("when nothing came since") {
    folder.rotate_by_copy();
    CHECK(run.read() == "a long first line ");
    folder.write("two\n");
    std::filesystem::rename(folder.log + ".1", folder.log + ".2");
    folder.rotate_by_copy();
    CHECK(run.read() == "a long first line two ");
  }
}

TEST_CASE("a target whose file has vanished goes on for a while, and with what came meanwhile") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  std::filesystem::rename(folder.log, folder.log + ".1");
  run.tail->linger();
  CHECK(run.read() == "one ");
  SUBCASE("if it comes back in time") {
    run.clock.advance(30s);
    folder.let_time_pass();
    folder.write("two\n");
    std::filesystem::rename(folder.log, folder.log + ".2");
    folder.write("three\n");
    CHECK(run.tail->revive());
    run.clock.advance(60s);
    CHECK(run.read() == "one two three ");
  }
  SUBCASE("and with a new file, once a search has found that") {
    folder.let_time_pass();
    folder.write("two\n");
    run.clock.advance(2s);
    CHECK(run.read() == "one ");
    CHECK(run.tail->revive());
    CHECK(run.read() == "one two ");
  }
  SUBCASE("but not with the file that it had read") {
    std::filesystem::rename(folder.log + ".1", folder.log);
    CHECK_FALSE(run.tail->revive());
  }
  SUBCASE("and not for ever") {
    run.clock.advance(61s);
    CHECK(run.read() == "one ");
    CHECK_FALSE(run.tail->revive());
  }
}

TEST_CASE("the number of a file that is gone may be that of another one by now") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  // Another target has a mark with the inode number that the rotated file will have.
  folder.let_time_pass();
  std::ofstream(folder.log + ".1") << "two\n";
  const FileInfo between = *inspect(folder.log + ".1");
  const auto mark = run.environment.read.marks->add({"/other.log", "{}"}, between.inode,
                                                    Head::of("something else\n"), 15);
  REQUIRE(mark);
  const FoundFile found{folder.log + ".1", *open_file(folder.log + ".1"), between};
  OpenFiles open_files;
  Run other(folder);
  open_files.add(*mark, other.tail);
  CHECK(open_files.find_other(found, *run.tail) == nullptr);
  open_files.set_open(*mark, true);
  CHECK(open_files.find_other(found, *run.tail) == other.tail);
}

TEST_CASE(
    "a file that was replaced, and then copied, truncated and renamed unseen is read to its end") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.let_time_pass();
  std::ofstream(folder.log + ".tmp") << "one\ntwo\n";
  std::filesystem::rename(folder.log + ".tmp", folder.log);
  CHECK(Run(folder).read() == "two ");
  folder.write("three\n");
  folder.rotate_by_copy();
  folder.write("four\n");
  folder.rotate_by_rename();
  folder.write("five\n");
  CHECK(Run(folder).read() == "three four five ");
}

TEST_CASE("what replaced a file and was renamed unseen goes on where the replaced one stopped") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  folder.let_time_pass();
  std::ofstream(folder.log + ".tmp") << "one\ntwo\n";
  std::filesystem::rename(folder.log + ".tmp", folder.log);
  std::filesystem::rename(folder.log, folder.log + ".1");
  run.read();
  run.clock.advance(5s);
  run.read();
  folder.let_time_pass(folder.log + ".1");
  folder.write("three\n");
  CHECK(run.read() == "one two three ");
}

TEST_CASE(
    "what replaced a file, and was copied, truncated and renamed, all unseen, is read to its end") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.let_time_pass();
  std::ofstream(folder.log + ".tmp") << "one\ntwo\n";
  std::filesystem::rename(folder.log + ".tmp", folder.log);
  folder.rotate_by_copy();
  folder.write("three\n");
  folder.rotate_by_rename();
  folder.write("four\n");
  CHECK(Run(folder).read() == "two three four ");
}

TEST_CASE("what is durable is said of the file that was read, whatever is under the path by now") {
  const TestFolder folder;
  folder.write("one\ntwo\n");
  Run run(folder);
  run.read();
  const Inode inode = inspect(folder.log)->inode;
  CHECK(run.tail->durable() == Tail::Durable{inode, 8});
  std::filesystem::rename(folder.log, folder.log + ".1");
  folder.write("unread\n");
  CHECK(run.tail->durable() == Tail::Durable{inode, 8});
  run.read();
  CHECK(run.tail->durable() == Tail::Durable{inspect(folder.log)->inode, 7});
}

TEST_CASE("very short lines don't make a huge batch") {
  const TestFolder folder;
  folder.write(std::string(20'000, '\n') + "end\n");
  Run run(folder);
  CHECK(run.read() == std::string(20'000, ' ') + "end ");
  CHECK(run.collector->largest_batch == 8192);
}

TEST_CASE("a compressed file is durable once all that was in it is") {
  const TestFolder folder;
  std::string lines;
  for (int i = 0; i < 200'000; ++i) lines += "a line of a long file\n";
  folder.write(lines);
  REQUIRE(std::system(("gzip " + folder.log).c_str()) == 0);
  std::filesystem::rename(folder.log + ".gz", folder.log);
  Run run(folder);
  const auto tail = std::make_shared<Tail>(
      run.environment, PositionKey{folder.log, "{packed}"},
      run.store.intern(LabelBuilder().labels()),
      std::make_shared<const TailSettings>(
          TailSettings{.read = {.encoding = "", .compression = Compression::gz}}));
  tail->load();
  tail->open();
  ReadBuffers buffers;
  tail->work(buffers);
  const FileInfo packed = *inspect(folder.log);
  REQUIRE(tail->position() > packed.size);
  CHECK(tail->durable().bytes == 0);
  for (int i = 0; i < 10; ++i) tail->work(buffers);
  CHECK(tail->position() == std::ssize(lines));
  CHECK(tail->durable() == Tail::Durable{packed.inode, packed.size});
}

}  // namespace alloy::file_tail
