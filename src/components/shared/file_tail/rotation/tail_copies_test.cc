// Tests log files that are copied: by rotation, editors, synchronization and archiving.
#include <thread>

#include <doctest/doctest.h>

#include "base/text.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

namespace fs = std::filesystem;

void write_to(const std::string& path, std::string_view text) {
  std::ofstream(path, std::ios::binary | std::ios::app) << text;
}

// Replaces a file by an identical copy with another inode.
void make_anew(const std::string& path) {
  fs::copy_file(path, path + ".tmp");
  fs::rename(path + ".tmp", path);
}

}  // namespace

TEST_CASE("a line between copy and truncation sends nothing again") {
  for (const std::string& before : {many("old"), std::string("one\ntwo\n"), std::string("one\n")}) {
    const TestFolder folder;
    folder.write(before);
    folder.let_time_pass();
    std::optional<Run> run(folder);
    const std::string sent = brief(run->read());
    CAPTURE(sent);
    fs::copy_file(folder.log, folder.log + ".1");
    folder.write("late\n");
    CHECK(brief(run->read()) == sent + "late ");
    SUBCASE("while it is read") {
      folder.write("", std::ios::trunc);
      folder.write("new\n");
      CHECK(brief(run->read()) == sent + "late new ");
      // The file isn't read again at the next rotation either.
      folder.let_time_pass();
      fs::rename(folder.log + ".1", folder.log + ".2");
      fs::rename(folder.log, folder.log + ".1");
      folder.write("next\n");
      CHECK(brief(run->read()) == sent + "late new next ");
    }
    SUBCASE("while nobody looks") {
      run.reset();
      folder.write("", std::ios::trunc);
      folder.write("new\n");
      CHECK(Run(folder).read() == "new ");
      CHECK(Run(folder).read().empty());
    }
  }
}

TEST_CASE("files with the same first line are not taken for copies of each other") {
  const TestFolder folder;
  folder.write("start\n");
  CHECK(Run(folder).read() == "start ");
  SUBCASE("when they are renamed") {
    folder.let_time_pass();
    fs::rename(folder.log, folder.log + ".2");
    write_to(folder.log + ".1", "start\none\ntwo\n");
    folder.let_time_pass(folder.log + ".1");
    folder.write("start\n");
    CHECK(Run(folder).read() == "start one two start ");
  }
  SUBCASE("when they are renamed, and have nothing else") {
    folder.let_time_pass();
    fs::rename(folder.log, folder.log + ".2");
    write_to(folder.log + ".1", "start\n");
    folder.let_time_pass(folder.log + ".1");
    folder.write("start\nthree\n");
    CHECK(Run(folder).read() == "start start three ");
  }
  SUBCASE("when they are copied and truncated") {
    folder.write("one\n");
    folder.rotate_by_copy();
    folder.write("start\ntwo\n");
    fs::rename(folder.log + ".1", folder.log + ".2");
    folder.let_time_pass(folder.log + ".2");
    fs::copy_file(folder.log, folder.log + ".1");
    folder.write("start\n", std::ios::trunc);
    CHECK(Run(folder).read() == "one start two start ");
  }
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a rotated file that only gets another inode is not read again") {
  const TestFolder folder;
  const std::string old = folder.log + ".1";
  const std::vector<std::function<void()>> changes = {
      [&] { make_anew(old); },                                // The file is replaced by a copy.
      [&] { fs::copy_file(old, folder.log + "-20240131"); },  // The file is copied.
      [&] {                                                   // The file is unpacked.
        make_anew(old);
        fs::last_write_time(old, fs::file_time_type::clock::now() - 48h);
      },
      [&] {  // The file is edited.
        fs::remove(old);
        write_to(old, "edited\n" + many("old"));
      }};
  folder.write(many("old"));
  std::optional<Run> run(folder);
  run->read();
  folder.let_time_pass();
  fs::rename(folder.log, old);
  folder.write(many("new"));
  CHECK(brief(run->read()) == "[old] [new] ");
  const auto rotate = [&] {
    folder.let_time_pass(old);
    fs::rename(old, folder.log + ".2");
    fs::rename(folder.log, old);
    folder.write("next\n");
  };
  SUBCASE("while the next one is read") {
    for (size_t i = 0; i < changes.size(); ++i) {
      CAPTURE(i);
      folder.let_time_pass(old);
      changes[i]();
      folder.let_time_pass(old);
      const std::string before = brief(run->read());
      rotate();
      CHECK(brief(run->read()) == before + "next ");
    }
  }
  SUBCASE("while nobody looks") {
    run.reset();
    for (size_t i = 0; i < 3; ++i) {
      CAPTURE(i);
      folder.let_time_pass(old);
      changes[i]();
      rotate();
      CHECK(brief(Run(folder).read()) == "next ");
    }
  }
}

TEST_CASE("what is synchronized with another machine's logs is read once") {
  // Each file is replaced by one with another inode, the newest first.
  const TestFolder folder;
  folder.write(many("a"));
  Run run(folder);
  CHECK(brief(run.read()) == "[a] ");
  folder.let_time_pass();
  write_to(folder.log + ".tmp", many("b"));
  fs::rename(folder.log + ".tmp", folder.log);
  CHECK(brief(run.read()) == "[a] [b] ");
  // The first file got more lines before its rotation; they arrive a while later.
  folder.let_time_pass();
  write_to(folder.log + ".1", many("a") + "rest\n");
  run.clock.advance(2s);
  std::string expected = "[a] [b] rest ";
  CHECK(brief(run.read()) == expected);
  for (const char* number : {".1", ".2", ".3", ".4", ".5", ".6"}) {
    folder.let_time_pass();
    write_to(folder.log + ".tmp", many(number));
    fs::rename(folder.log + ".tmp", folder.log);
    folder.let_time_pass();
    make_anew(folder.log + ".1");
    expected += fmt::format("[{}] ", number);
    CHECK(brief(run.read()) == expected);
    folder.let_time_pass();
    run.clock.advance(20s);
    run.read();
  }
}

TEST_CASE("a log that is replaced by a copy of itself goes on where it was") {
  const TestFolder folder;
  const std::string before = many("old");
  folder.write(before);
  std::optional<Run> run(folder);
  run->read();
  folder.let_time_pass();
  const auto replace = [&](const std::function<void()>& look) {
    SUBCASE("as editors do it") {
      fs::rename(folder.log, folder.log + "~");
      look();
      folder.write(before.substr(0, 1500));
      look();
      folder.write(before.substr(1500));
      folder.write("new\n");
      look();
      fs::remove(folder.log + "~");
    }
    SUBCASE("as editors do it that keep the old one") {
      fs::rename(folder.log, folder.log + "~");
      fs::copy_file(folder.log + "~", folder.log);
      folder.write("new\n");
    }
    SUBCASE("when a link to the old one is left") {
      fs::create_directory(folder.path + "/kept");
      fs::create_hard_link(folder.log, folder.path + "/kept/a.log");
      make_anew(folder.log);
      folder.write("new\n");
    }
    SUBCASE("after a while without it") {
      fs::rename(folder.log, folder.path + "/kept");
      look();
      fs::copy_file(folder.path + "/kept", folder.log);
      fs::remove(folder.path + "/kept");
      folder.write("new\n");
    }
  };
  SUBCASE("while it is read") {
    replace([&] { run->read(); });
    CHECK(brief(run->read()) == "[old] new ");
  }
  SUBCASE("while nobody looks") {
    run.reset();
    replace([] {});
    CHECK(Run(folder).read() == "new ");
  }
}

TEST_CASE("what is written to a replaced log by who has it open is read too") {
  const TestFolder folder;
  folder.write(many("old"));
  Run run(folder);
  run.read();
  std::ofstream writer(folder.log, std::ios::app);
  make_anew(folder.log);
  folder.write("new\n");
  CHECK(brief(run.read()) == "[old] new ");
  writer << "late\n" << std::flush;
  CHECK(brief(run.read()) == "[old] new late ");
}

TEST_CASE("a rotated log is no copy, even if the next one begins with all of it") {
  const TestFolder folder;
  folder.write(many("banner"));
  Run run(folder);
  run.read();
  folder.let_time_pass();
  fs::rename(folder.log, folder.log + ".1");
  folder.write(many("banner") + "new\n");
  CHECK(brief(run.read()) == "[banner] [banner] new ");
}

TEST_CASE("a file that is written over in place is read when that is done") {
  const TestFolder folder;
  folder.write("one\ntwo\nthree\nfour\n");
  Run run(folder);
  CHECK(run.read() == "one two three four ");
  ReadBuffers buffers;
  folder.let_time_pass();  // Only the file's time shows the change.
  std::fstream writer(folder.log, std::ios::in | std::ios::out);
  writer << "new\nlines\n" << std::flush;
  run.tail->work(buffers);
  run.clock.advance(50ms);
  run.tail->work(buffers);
  CHECK(run.collector->lines == "one two three four ");
  SUBCASE("and gets shorter") {
    fs::resize_file(folder.log, 10);
    CHECK(run.read() == "one two three four new lines ");
  }
  SUBCASE("and stays as long") { CHECK(run.read() == "one two three four new lines ree four "); }
}

TEST_CASE("a file that gets back what it had is read on") {
  const TestFolder folder;
  folder.write(many("old"));
  Run run(folder);
  run.read();
  ReadBuffers buffers;
  folder.write("", std::ios::trunc);
  run.tail->work(buffers);
  folder.write(many("old").substr(0, 1300));
  run.tail->work(buffers);
  folder.write(many("old").substr(1300) + "new\n");
  CHECK(brief(run.read()) == "[old] new ");
}

TEST_CASE("a clock that was ahead when a file was begun hides none that come later") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  {
    const auto marks = *ReadMarks::open(folder.path + "/read_marks");
    auto mark = marks->find(folder.key()).back();
    const int64_t ahead = 3'600'000'000'000;
    SUBCASE("and had been noted") { mark.set_seen_ns(mark.seen_ns() + ahead); }
    SUBCASE("and had been noted by an earlier release") {
      mark.set_begun_ns(mark.begun_ns() + ahead);
      mark.set_seen_ns(0);
    }
  }
  for (const char* line : {"two\n", "three\n", "four\n"}) {
    folder.let_time_pass();
    for (const char* number : {"2", "1"}) {
      const std::string old = folder.log + "." + number;
      if (fs::exists(old)) fs::rename(old, folder.log + "." + std::to_string(number[0] - '0' + 1));
    }
    fs::rename(folder.log, folder.log + ".1");
    folder.write(line);
  }
  CHECK(Run(folder).read() == "two three four ");
}

TEST_CASE("rotated files are also found in a folder of their own") {
  const TestFolder folder;
  const std::string old = folder.path + "/old/";
  fs::create_directory(old);
  write_to(old + "a.log.2", "zero\n");
  folder.let_time_pass(old + "a.log.2");
  folder.write("one\n");
  std::optional<Run> run(folder);
  CHECK(run->read() == "one ");
  folder.let_time_pass();
  folder.write("two\n");
  const auto rotate = [&] {
    SUBCASE("when they are renamed") {
      fs::rename(folder.log, old + "a.log.1");
      folder.write("three\n");
    }
    SUBCASE("when they are copied and truncated") {
      fs::copy_file(folder.log, old + "a.log.1");
      folder.write("", std::ios::trunc);
      folder.write("three\n");
    }
  };
  SUBCASE("while they are read") {
    rotate();
    CHECK(run->read() == "one two three ");
    CHECK(run->tail->counters().uncopied == 0);
  }
  SUBCASE("while nobody looks") {
    run.reset();
    rotate();
    CHECK(Run(folder).read() == "two three ");
  }
}

TEST_CASE("the first rotated file is found in a folder of its own") {
  const TestFolder folder;
  for (const std::string beginning : {"", "start\n"}) {
    folder.write(beginning, std::ios::trunc);
    Run run(folder);
    std::string expected = beginning.empty() ? "" : "start ";
    CHECK(run.read() == expected);
    const std::string old = folder.path + "/old" + std::to_string(beginning.size());
    SUBCASE("that was there") { fs::create_directory(old); }
    run.read();
    folder.let_time_pass();
    folder.write("one\n");
    fs::create_directories(old);
    fs::copy_file(folder.log, old + "/a.log.1");
    folder.let_time_pass();
    folder.write(beginning + "two\n", std::ios::trunc);
    CHECK(run.read() == expected + "one " + expected + "two ");
    fs::remove_all(old);
    fs::remove(folder.path + "/read_marks");
  }
}

TEST_CASE("what was rotated before the first start is left alone") {
  const TestFolder folder;
  const std::string log = folder.path + "/logs/b.log";
  fs::create_directory(folder_of(log));
  write_to(log, "now\n");
  write_to(log + ".1", "before\n");  // This is the last change of the folder.
  while (file_time_now() <= inspect(log + ".1")->born_ns) std::this_thread::yield();
  Run run(folder);
  const auto tail = run.make_tail(PositionKey{log, "{}"});
  CHECK(run.read_with(*tail) == "now ");
}

TEST_CASE("a log that is rotated between the first start and its opening is read") {
  const TestFolder folder;
  run_steps(folder, {"mkdir logs && echo older > logs/b.log.2", "echo old > logs/b.log"});
  Run run(folder);
  const auto make_target = [&] {
    return std::make_shared<Tail>(run.environment, PositionKey{folder.path + "/logs/b.log", "{}"},
                                  run.store.intern(LabelBuilder().labels()),
                                  std::make_shared<const TailSettings>());
  };
  std::shared_ptr<Tail> tail;
  std::string expected = "new ";
  bool has_late_line = false;
  SUBCASE("unless it was quiet, and only its successor has become a target") {}
  SUBCASE("if it was a target") {
    tail = make_target();
    expected = "old new ";
  }
  SUBCASE("if it has a late line") {
    has_late_line = true;
    expected = "old late new ";
  }
  run_steps(folder, {"mv logs/b.log logs/b.log.1 && echo new > logs/b.log",
                     has_late_line ? "echo late >> logs/b.log.1" : "true"});
  if (tail == nullptr) tail = make_target();
  tail->load();
  tail->open();
  CHECK(run.read_with(*tail) == expected);
}

TEST_CASE("a copy is read if what it was made of is truncated again before that was read") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  SUBCASE("with a copy of what was read") { folder.rotate_by_copy(); }
  SUBCASE("without one") { folder.write("", std::ios::trunc); }
  folder.write("two\n");
  folder.let_time_pass();
  fs::copy_file(folder.log, folder.log + ".2");
  folder.let_time_pass(folder.log + ".2");
  folder.write("late\n");
  folder.let_time_pass();  // The truncation gets a time of its own.
  int rounds = 0;
  run.environment.is_stopped = [&] {  // It runs between the search for copies and the read.
    if (rounds++ == 0) folder.write("", std::ios::trunc);
    return false;
  };
  CHECK(run.read() == "one two ");
  folder.write("three\n");
  CHECK(run.read() == "one two three ");
}

TEST_CASE("a truncation without a copy is counted") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  folder.write("", std::ios::trunc);
  folder.write("two\n");
  CHECK(run.read() == "one two ");
  CHECK(run.tail->counters().uncopied == 1);
}

TEST_CASE("a refused header hides no copy that was seen before the truncation") {
  const TestFolder folder;
  folder.write("header\n");
  Run run(folder);
  run.collector->is_full = true;
  run.read();
  folder.write("one\n");
  folder.let_time_pass();
  std::filesystem::copy_file(folder.log, folder.log + ".1");
  folder.let_time_pass();
  run.read();
  folder.write("header\ntwo\n", std::ios::trunc);
  run.collector->is_full = false;
  CHECK(run.read() == "header one header two ");
}

TEST_CASE("a header repeats no lines after a kill between the marks of a log and of its copy") {
  const TestFolder folder;
  folder.write("header\n");
  std::optional<Run> run(folder);
  run->read();
  folder.write("one\n");
  folder.rotate_by_copy();
  folder.write("header\ntwo\n");
  const FileInfo log = *inspect(folder.log);
  REQUIRE(run->environment.read.marks->add(folder.key(), log.inode, Head(), 0,
                                           {.begun_ns = log.modified_ns, .born_ns = log.born_ns}));
  run.emplace(folder);
  CHECK(run->read() == "one header two ");
}

TEST_CASE("a rotated name that no search has found leaves a new file to its log") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.read();
  const auto rotated = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  rotated->linger();
  std::filesystem::rename(folder.log, folder.log + ".2");
  folder.write("two\n");
  std::filesystem::rename(folder.log, folder.log + ".1");
  CHECK(run.read_with(*rotated) == "one ");
}

TEST_CASE("refused lines of a replaced file outlast a kill in the copy of its successor") {
  const TestFolder folder;
  folder.write(many("a"));
  std::optional<Run> run(folder);
  run->collector->is_full = true;
  run->read();
  folder.let_time_pass();
  std::ofstream(folder.path + "/draft") << many("a") << "one\n";
  std::filesystem::rename(folder.path + "/draft", folder.log);
  run->read();
  folder.rotate_by_copy();
  folder.let_time_pass();
  folder.rotate_by_rename();
  SUBCASE("while the path has no file") {}
  SUBCASE("while it has an empty one") { folder.write(""); }
  run->read();
  run.reset();
  folder.write("two\n");
  CHECK(brief(Run(folder).read()) == "[a] one two ");
}

}  // namespace alloy::file_tail
