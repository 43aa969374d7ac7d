// Tests rotated files that the rotation program compresses at once.
#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

namespace fs = std::filesystem;

void run_program(const std::string& command) { REQUIRE(std::system(command.c_str()) == 0); }

// This receiver refuses every batch.
class Refuser final : public LogsReceiver {
 public:
  Result<> receive(const LogBatch&) override { return fail("not now"); }
};

void rename_aside(const TestFolder& folder) {
  folder.let_time_pass();
  for (int i = 5; i > 0; --i)
    for (const char* ending : {"", ".gz", ".bz2"}) {
      const std::string old = fmt::format("{}.{}{}", folder.log, i, ending);
      if (fs::exists(old)) fs::rename(old, fmt::format("{}.{}{}", folder.log, i + 1, ending));
    }
  fs::rename(folder.log, folder.log + ".1");
}

std::shared_ptr<Tail> make_archive_tail(Run& run, const std::string& path) {
  const auto settings = std::make_shared<const TailSettings>(
      TailSettings{.read = {.encoding = "", .compression = Compression::gz},
                   .is_compressed_target = [](const std::string&) { return true; }});
  auto tail = std::make_shared<Tail>(run.environment, PositionKey{path, "{}"},
                                     run.store.intern(LabelBuilder().labels()), settings);
  tail->open();
  return tail;
}

}  // namespace

TEST_CASE("what was rotated and compressed while nobody looked is read") {
  for (const std::string compress : {"gzip", "bzip2"}) {
    const TestFolder folder;
    folder.write("one\n");
    CHECK(Run(folder).read() == "one ");
    folder.write("two\n");
    rename_aside(folder);
    run_program(compress + " " + folder.log + ".1");
    SUBCASE("once") {
      folder.write("three\n");
      CHECK(Run(folder).read() == "two three ");
    }
    SUBCASE("twice") {
      folder.write("three\n");
      rename_aside(folder);
      run_program(compress + " " + folder.log + ".1");
      folder.write("four\n");
      CHECK(Run(folder).read() == "two three four ");
    }
    SUBCASE("without a new one") { CHECK(Run(folder).read() == "two "); }
    CHECK(Run(folder).read().empty());
  }
}

TEST_CASE("a backup of a log that was compressed afterwards repeats nothing") {
  const TestFolder folder;
  folder.write(many("read"));
  Run(folder).read();
  folder.write("two\n");
  folder.let_time_pass();
  fs::copy_file(folder.log, folder.log + ".old");
  folder.write("three\n");
  rename_aside(folder);
  run_program("gzip " + folder.log + ".1");
  folder.write("four\n");
  CHECK(Run(folder).read() == "two three four ");
}

TEST_CASE("a neighbour that doesn't fit the rotation isn't taken by a later search") {
  const TestFolder folder;
  folder.write("one\n");
  Run(folder).read();
  folder.write("two\n");
  folder.let_time_pass();
  folder.let_time_pass();
  std::ofstream(folder.path + "/a-20240131.log") << "other\n";
  folder.let_time_pass();
  run_program(fmt::format("gzip -c {0} > {0}.1.gz && touch -r {0} {0}.1.gz", folder.log));
  folder.write("three\n", std::ios::trunc);
  CHECK(Run(folder).read() == "two three ");
}

TEST_CASE("the rest of a file is in the compressed copy that was made before it was truncated") {
  const TestFolder folder;
  folder.write("one\n");
  std::optional<Run> run(folder);
  CHECK(run->read() == "one ");
  const auto rotate = [&] {
    folder.write("two\n");
    folder.rotate_by_copy();
    run_program("gzip " + folder.log + ".1");
    folder.write("three\n");
  };
  SUBCASE("while it is read") {
    rotate();
    CHECK(run->read() == "one two three ");
  }
  SUBCASE("while nobody looks") {
    run.reset();
    rotate();
    CHECK(Run(folder).read() == "two three ");
  }
}

TEST_CASE("a later archive with the same header hides no plain copy") {
  for (const bool is_restarted : {false, true}) {
    for (const std::string compress : {"gzip a.log.1", "gzip < a.log.1 > a.log.1.gz; rm a.log.1"}) {
      CAPTURE(is_restarted);
      CAPTURE(compress);
      const TestFolder folder;
      folder.write("head\n");
      std::optional<Run> run(folder);
      CHECK(run->read() == "head ");
      run->collector->lines.clear();
      if (is_restarted) run.reset();
      folder.write("one\n");
      folder.rotate_by_copy();
      folder.write("head\ntwo\n");
      fs::rename(folder.log + ".1", folder.log + ".2");
      folder.rotate_by_copy();
      run_program("cd " + folder.path + "; " + compress);
      folder.write("head\nthree\n");
      if (is_restarted) run.emplace(folder);
      CHECK(run->read() == "one head two head three ");
    }
  }
}

TEST_CASE("the rest of a short file is read after it was compressed under its own name") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.write("two\n");
  run_program("gzip " + folder.log);
  CHECK(Run(folder).read() == "two ");
}

TEST_CASE("what was read before it was compressed is not read again") {
  const TestFolder folder;
  folder.write("start\n");
  Run run(folder);
  std::string expected = "start ";
  CHECK(run.read() == expected);
  for (int i = 0; i < 8; ++i) {
    CAPTURE(i);
    folder.write(fmt::format("line {}\n", i));
    rename_aside(folder);
    SUBCASE("at once") { run_program("gzip " + folder.log + ".1"); }
    SUBCASE("with the next rotation") {
      if (i > 0) run_program("gzip " + folder.log + ".2");
    }
    folder.write("start\n");
    expected += fmt::format("line {} start ", i);
    CHECK(run.read() == expected);
  }
}

TEST_CASE("a stop while archives are searched loses nothing") {
  const TestFolder folder;
  folder.write("one\n");
  std::optional<Run> run(folder);
  CHECK(run->read() == "one ");
  const auto rotate = [&] {
    for (const char* line : {"two\n", "three\n"}) {
      folder.write(line);
      rename_aside(folder);
      run_program("gzip " + folder.log + ".1");
    }
    folder.write("four\n");
  };
  const auto stop = [&] {
    run->is_stopped = true;
    CHECK(run->read() == "one ");
  };
  SUBCASE("after a rotation") {
    rotate();
    stop();
  }
  SUBCASE("after a truncation") {
    folder.write("two\n");
    folder.rotate_by_copy();
    run_program("gzip " + folder.log + ".1");
    folder.write("three\n");
    stop();
    folder.write("four\n");
  }
  SUBCASE("at the start") {
    run.reset();
    rotate();
    CHECK(Run(folder, [] {}, true).read().empty());
  }
  run.reset();
  CHECK(Run(folder).read() == "two three four ");
}

TEST_CASE(
    "a file that is copied, compressed and truncated before anything was read of it is read") {
  const TestFolder folder;
  folder.write("");
  Run run(folder);
  CHECK(run.read().empty());
  folder.let_time_pass();
  folder.write("one\n");
  folder.rotate_by_copy();
  run_program("gzip " + folder.log + ".1");
  folder.let_time_pass();
  folder.write("two\n");
  CHECK(run.read() == "one two ");
}

TEST_CASE("a file that was compressed before anything was read of it is read once") {
  const TestFolder folder;
  folder.write("");
  Run run(folder);
  CHECK(run.read().empty());
  const fs::file_time_type before = fs::last_write_time(folder.log);
  folder.let_time_pass();
  std::ofstream writer(folder.log, std::ios::app);
  writer << "one\n" << std::flush;
  std::string expected = "one ";
  SUBCASE("after a rename") {
    rename_aside(folder);
    run_program("gzip " + folder.log + ".1");
    SUBCASE("to which lines come later") {
      writer << "late\n" << std::flush;
      expected += "late ";
    }
  }
  SUBCASE("after a copy") {
    folder.rotate_by_copy();
    CHECK(run.read() == expected);
    run_program("gzip " + folder.log + ".1");
  }
  SUBCASE("after a copy that nobody saw") {
    folder.rotate_by_copy();
    run_program("gzip " + folder.log + ".1");
  }
  // logrotate also gives the archive the time of the log.
  fs::last_write_time(folder.log + ".1.gz", before);
  folder.write("two\n");
  CHECK(run.read() == expected + "two ");
}

TEST_CASE("a file that was found renamed and compressed before it was read is read") {
  const TestFolder folder;
  folder.write("");
  CHECK(Run(folder).read().empty());
  folder.write("one\n");
  rename_aside(folder);
  folder.write("two\n");
  {
    const Run run(folder);
  }
  run_program("gzip " + folder.log + ".1");
  CHECK(Run(folder).read() == "one two ");
}

TEST_CASE("a rotated file that nobody took and that was compressed since is read") {
  const TestFolder folder;
  folder.write("one\n");
  {
    Run run(folder);
    CHECK(run.read() == "one ");
    run.set_receivers({std::make_shared<Refuser>()});
    SUBCASE("after some of it") { folder.write("two\n"); }
    SUBCASE("after nothing") {
      rename_aside(folder);
      folder.write("two\n");
    }
    run.read();
    rename_aside(folder);
    folder.write("three\n");
    run.read();
    rename_aside(folder);
    folder.write("four\n");
    run.read();
  }
  for (const char* number : {"1", "2"}) run_program("gzip " + folder.log + "." + number);
  CHECK(Run(folder).read() == "two three four ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("what was compressed before anybody saw it is read though the archive is a target") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.environment.is_target = [](const std::string& path) { return path.ends_with(".gz"); };
  CHECK(run.read() == "one ");
  for (const char* line : {"two\n", "three\n"}) {
    folder.write(line);
    rename_aside(folder);
    run_program("gzip " + folder.log + ".1");
  }
  folder.write("four\n");
  CHECK(run.read() == "one two three four ");
}

TEST_CASE("an archive with unread lines that can't be sent is counted") {
  const TestFolder folder;
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.let_time_pass();
  folder.write("two\n");
  rename_aside(folder);
  fs::remove(folder.log + ".1");
  SUBCASE("another format") { std::ofstream(folder.log + ".1.xz") << "12345678"; }
  SUBCASE("damage") { std::ofstream(folder.log + ".1.gz") << "no gzip!"; }
  folder.write("three\n");
  Run run(folder);
  CHECK(run.read() == "three ");
  CHECK(run.tail->counters().lost_bytes == 8);
}

TEST_CASE("the archive of the last file shows what the others are called") {
  for (const char* name : {"a-01-31-2026-$n.log", "a-2026-01-31T07-00-0$n.123-size.log",
                           "a.log-2026013$n-web", "a.log-3${n}Jan2026"}) {
    CAPTURE(std::string(name));
    const TestFolder folder;
    folder.write("one\n");
    CHECK(Run(folder).read() == "one ");
    for (const int n : {0, 1}) {
      folder.let_time_pass();
      folder.write(fmt::format("{}\n", n));
      run_program(fmt::format("cd {0} && n={1} && mv a.log {2} && gzip {2}", folder.path, n, name));
    }
    folder.write("two\n");
    CHECK(Run(folder).read() == "0 1 two ");
  }
}

TEST_CASE("a link that has passed a dated file unseen leads to its lines too") {
  const TestFolder folder;
  const auto turn_to = [&](std::string_view day) {
    folder.let_time_pass();
    fs::remove(folder.log);
    fs::create_symlink(fmt::format("web-202601{}.log", day), folder.log);
    folder.write(fmt::format("{}\n", day));
  };
  turn_to("27");
  std::string first = "27 ";
  SUBCASE("after a file with lines") {}
  SUBCASE("after an empty file") {
    folder.write("", std::ios::trunc);
    first.clear();
  }
  CHECK(Run(folder).read() == first);
  turn_to("28");
  turn_to("29");
  CHECK(Run(folder).read() == "28 29 ");
}

TEST_CASE("refused lines are taken from the archive of their truncated file") {
  const TestFolder folder;
  folder.write(many("a"));
  Run run(folder);
  run.set_receivers({std::make_shared<Refuser>()});
  run.read();
  folder.rotate_by_copy();
  run_program("gzip " + folder.log + ".1");
  run.read();
  run.set_receivers({run.collector});
  CHECK(brief(run.read()) == "[a] ");
}

TEST_CASE("a folder below only counts if the log has been rotated into it") {
  for (const bool is_rotated : {false, true}) {
    const TestFolder folder;
    folder.write("one\n");
    CHECK(Run(folder).read() == "one ");
    folder.let_time_pass();
    fs::create_directory(folder.path + "/web2");
    if (is_rotated) fs::rename(folder.log, folder.path + "/web2/a.log.2");
    fs::remove(folder.log);
    std::ofstream(folder.path + "/web2/a.log.1") << "below\n";
    folder.let_time_pass();
    folder.write("two\n");
    CHECK(Run(folder).read() == (is_rotated ? "below two " : "two "));
  }
}

TEST_CASE("a rotated file stays known as long as it exists") {
  const TestFolder folder;
  folder.write("start\n");
  Run run(folder);
  for (int i = 1; i <= 30; ++i) {
    fs::rename(folder.log, fmt::format("{}.{}", folder.log, i));
    folder.write(fmt::format("{}\n", i));
    run.read();
  }
  const std::string all = run.read();
  CHECK(run.read_with(*run.make_tail(PositionKey{folder.log + ".1", "{}"})) == all);
}

TEST_CASE("the noise with which a compressed file's original is shredded is not read") {
  for (const bool is_running : {true, false}) {
    const TestFolder folder;
    folder.write(many("a"));
    std::optional<Run> run(folder);
    run->read();
    run->collector->lines.clear();
    if (!is_running) run.reset();
    folder.write("one\n");
    rename_aside(folder);
    folder.write("two\n");
    run_program(fmt::format("gzip -k {0}.1 && shred -n 1 {0}.1", folder.log));
    if (!is_running) run.emplace(folder);
    CHECK(run->read() == "one two ");
  }
}

TEST_CASE("an archive repeats nothing because its temporary name was a target before a kill") {
  const TestFolder folder;
  folder.write(many("a"));
  Run run(folder);
  run.read();
  rename_aside(folder);
  folder.write("one\n");
  run.read();
  run_program(fmt::format("gzip < {0}.1 > {0}.1.tmp", folder.log));
  const auto draft = run.make_tail(PositionKey{folder.log + ".1.tmp", "{}"});
  run.read_with(*draft);
  run_program(fmt::format("mv {0}.1.tmp {0}.1.gz && rm {0}.1", folder.log));
  ReadMark mark = *draft->current();
  mark.set_head(Head::of_file(open_file(folder.log + ".1.gz")->get(), 100));
  // A target that is killed leaves its mark, with the beginning of its missing file.
  run.open_files.remove(mark);
  const auto archive = make_archive_tail(run, folder.log + ".1.gz");
  CHECK(brief(run.read_with(*archive)) == "[a] one ");
  CHECK(archive->has_begun());
}

TEST_CASE("the compressed copy of a short log that has grown since repeats nothing") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key == folder.key() ? run.tail : nullptr;
  };
  run.read();
  folder.let_time_pass();
  run_program(fmt::format("gzip < {0} > {0}.1.gz", folder.log));
  folder.write("two\n");
  const auto archive = make_archive_tail(run, folder.log + ".1.gz");
  run.read();
  CHECK(run.read_with(*archive) == "one two ");
  CHECK(archive->has_begun());
}

TEST_CASE("an archive belongs to the log with the longest name that fits") {
  const TestFolder folder;
  folder.write("");
  Run run(folder);
  const std::string worker = folder.path + "/a-1";
  std::ofstream(worker + ".log") << many("a");
  const auto its_tail = run.make_tail(PositionKey{worker + ".log", "{}"});
  run.environment.find_target = [&](const PositionKey& key) {
    return key == folder.key() ? run.tail : key == its_tail->key() ? its_tail : nullptr;
  };
  run.read_with(*its_tail);
  folder.let_time_pass(worker + ".log");
  run_program(fmt::format("echo one >> {0}.log; mv {0}.log {0}.1.log; : > {0}.log; gzip {0}.1.log",
                          worker));
  const auto archive = make_archive_tail(run, worker + ".1.log.gz");
  for (int round = 0; round < 3; ++round)
    for (const auto& tail : {archive, run.tail, archive, its_tail}) run.read_with(*tail);
  CHECK(brief(run.read()) == "[a] one ");
}

TEST_CASE("a compressed file that is a target is left alone") {
  const TestFolder folder;
  folder.write("one\n");
  run_program("gzip < " + folder.log + " > " + folder.log + ".1.gz");
  Run run(folder);
  const auto archive = run.make_tail(PositionKey{folder.log + ".1.gz", "{}"});
  run.read_with(*archive);
  CHECK(run.read() == "one ");
}

}  // namespace alloy::file_tail
