// Tests copies of a log that are targets themselves, as with app.log*. Lines that the log's own
// target has read are not read again.
#include <map>

#include <doctest/doctest.h>

#include "base/text.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

namespace fs = std::filesystem;

// Truncates the file when a line has been read of it.
class Truncater final : public LogsReceiver {
 public:
  explicit Truncater(const TestFolder& folder) : folder_(folder) {}
  Result<> receive(const LogBatch&) override {
    folder_.write("", std::ios::trunc);
    return {};
  }

 private:
  const TestFolder& folder_;
};

// Returns the target of a.log.1.gz, which knows the target of its log.
std::shared_ptr<Tail> make_archive_tail(Run& run, const TestFolder& folder) {
  run.environment.find_target = [&](const PositionKey& key) {
    return key == folder.key() ? run.tail : nullptr;
  };
  const auto settings = std::make_shared<const TailSettings>(
      TailSettings{.read = {.encoding = "", .compression = Compression::gz},
                   .is_compressed_target = [](const std::string&) { return true; }});
  auto tail = std::make_shared<Tail>(run.environment, PositionKey{folder.log + ".1.gz", "{}"},
                                     run.store.intern(LabelBuilder().labels()), settings);
  tail->open();
  return tail;
}

}  // namespace

TEST_CASE("a file that is about to replace a log is left to the log's target") {
  for (const auto& [name, making] : {std::pair("/.a.log.Xa0bC9", "cp a.log"),
                                     std::pair("/a.log.new", "ln a.log a.log.0; touch")}) {
    CAPTURE(name);
    const TestFolder folder;
    folder.write(many("old"));
    Run run(folder);
    run.environment.find_target = [&](const PositionKey& key) {
      return key.path == folder.log ? run.tail : nullptr;
    };
    run.read();
    run_steps(folder, {fmt::format("{} .{}", making, name)});
    const auto draft = run.make_tail(PositionKey{folder.path + name, "{}"});
    run_steps(folder, {fmt::format("mv .{} a.log; echo new >> a.log", name)});
    CHECK(brief(run.read_with(*draft)) == "[old] ");
    CHECK(brief(run.read()) == "[old] new ");
  }
}

TEST_CASE("a copy that is a target itself is not read again") {
  for (const std::string& before : {many("old"), std::string("one\ntwo\n")}) {
    const TestFolder folder;
    folder.write(before);
    Run run(folder);
    std::shared_ptr<Tail> copy;
    run.environment.is_target = [&](const std::string& path) { return copy && path != folder.log; };
    run.environment.find_target = [&](const PositionKey& key) {
      return key.path == folder.log ? run.tail : nullptr;
    };
    std::string expected = brief(run.read());
    CAPTURE(expected);
    folder.let_time_pass();
    const auto find_copy = [&] {
      copy = run.make_tail(PositionKey{folder.log + ".1", "{}"});
      run.read_with(*copy);
    };
    SUBCASE("that is found before the truncation") {
      fs::copy_file(folder.log, folder.log + ".1");
      find_copy();
      CHECK(brief(run.read()) == expected);
      folder.write("", std::ios::trunc);
    }
    SUBCASE("that is found before the truncation, and lacks a line") {
      fs::copy_file(folder.log, folder.log + ".1");
      find_copy();
      folder.write("late\n");
      run.read();
      folder.write("", std::ios::trunc);
      expected += "late ";
    }
    SUBCASE("that is found after the truncation, and has more") {
      folder.write("more\n");
      fs::copy_file(folder.log, folder.log + ".1");
      folder.write("", std::ios::trunc);
      expected += "more ";
      run.read();
      find_copy();
    }
    run.read();
    run.read_with(*copy);
    folder.write("new\n");
    run.read();
    run.clock.advance(70s);
    run.read();
    run.read_with(*copy);
    CHECK(brief(run.read()) == expected + "new ");
  }
}

TEST_CASE("a copy without the last lines is not read again if these were truncated at once") {
  for (const std::string& before : {many("old"), std::string("one\ntwo\n")}) {
    const TestFolder folder;
    folder.write(before);
    Run run(folder);
    bool is_found = false;
    run.environment.is_target = [&](const std::string&) { return is_found; };
    run.environment.find_target = [&](const PositionKey& key) {
      return key.path == folder.log ? run.tail : nullptr;
    };
    const std::string expected = brief(run.read()) + "late ";
    CAPTURE(expected);
    folder.let_time_pass();
    fs::copy_file(folder.log, folder.log + ".1");
    folder.let_time_pass(folder.log + ".1");
    run.set_receivers({run.collector, std::make_shared<Truncater>(folder)});
    folder.write("late\n");
    SUBCASE("nor by the target of its own") {
      SUBCASE("that is found at once") { is_found = true; }
      SUBCASE("that is found later") {}
      run.read();
      run.read_with(*run.make_tail(PositionKey{folder.log + ".1", "{}"}));
    }
    SUBCASE("nor with the original") { run.read(); }
    run.set_receivers({run.collector});
    folder.write("new\n");
    CHECK(brief(run.read()) == expected + "new ");
  }
}

TEST_CASE("a copy is not read again if its original was truncated and renamed unnoticed") {
  const TestFolder folder;
  folder.write("one\ntwo\n");
  Run run(folder);
  std::map<std::string, std::shared_ptr<Tail>> tails{{folder.log, run.tail}};
  run.environment.is_target = [&](const std::string& path) { return tails.contains(path); };
  run.environment.find_target = [&](const PositionKey& key) {
    const auto found = tails.find(key.path);
    return found == tails.end() ? nullptr : found->second;
  };
  CHECK(run.read() == "one two ");
  folder.rotate_by_copy();
  folder.write("three\n");
  folder.let_time_pass();
  folder.rotate_by_rename();
  SUBCASE("and another file is under the path") { folder.write("four\n"); }
  SUBCASE("and nothing is under the path") {}
  for (const char* suffix : {".2", ".1"}) {
    const std::string path = folder.log + suffix;
    tails[path] = run.make_tail(PositionKey{path, "{}"});
    run.read_with(*tails[path]);
  }
  folder.write("five\n");
  for (int i = 0; i < 3; ++i) {
    for (const auto& [path, tail] : tails) run.read_with(*tail);
    run.clock.advance(20s);
  }
  std::vector<std::string_view> lines = split(run.collector->lines, ' ');
  std::ranges::sort(lines);
  CHECK(std::ranges::adjacent_find(lines) == lines.end());
  CHECK(std::ranges::count(lines, "three") == 1);
  CHECK(std::ranges::count(lines, "five") == 1);
}

TEST_CASE("a file that was truncated and renamed while nobody looked is read under its new name") {
  const TestFolder folder;
  folder.write(many("old"));
  {
    Run run(folder);
    run.read();
    folder.let_time_pass();
    fs::copy_file(folder.log, folder.log + ".1");
    folder.let_time_pass(folder.log + ".1");
    folder.write("late\n");
    CHECK(brief(run.read()) == "[old] late ");
  }
  folder.write("", std::ios::trunc);
  folder.write("new\n");
  folder.let_time_pass();
  folder.rotate_by_rename();
  SUBCASE("and another is under its old one") { folder.write(""); }
  SUBCASE("and none is under its old one") {}
  Run run(folder);
  run.environment.is_target = [](const std::string&) { return true; };
  SUBCASE("when the copies are known as targets") {
    run.tail = nullptr;
    run.tail = run.make_tail(folder);
  }
  run.read();
  for (const char* suffix : {".2", ".1"})
    run.read_with(*run.make_tail(PositionKey{folder.log + suffix, "{}"}));
  CHECK(brief(run.read()) == "new ");
}

TEST_CASE("a copy of a renamed log is not read again, whichever of their targets reads first") {
  for (const std::string_view rotation :
       {"echo late >> a.log; mv a.log a.log.1", "mv a.log a.log.1",
        "echo late >> a.log; mv a.log a.log.1; gzip a.log.1", "mv a.log a.log.1; gzip a.log.1"}) {
    for (const bool has_log_read : {true, false}) {
      INFO(rotation, ", the log's target reads first: ", has_log_read);
      const TestFolder folder;
      folder.write(many("a"));
      Run(folder).read();
      folder.write(many("b"));
      run_steps(folder, {"cp a.log a.log.2", rotation, "echo new >a.log"});
      Run run(folder);
      run.environment.find_target = [&](const PositionKey& key) {
        return key == folder.key() ? run.tail : nullptr;
      };
      const auto copy = run.make_tail(PositionKey{folder.log + ".2", "{}"});
      if (has_log_read) {
        run.read();
      } else {  // The log's target is between the check of its path and its first read.
        run.tail->begin_look();
        run.tail->complete_look();
      }
      run.read_with(*copy);
      run.read();
      CHECK(brief(run.read_with(*copy)) ==
            (rotation.contains("late") ? "[b] late new " : "[b] new "));
      CHECK(copy->has_begun());
    }
  }
}

TEST_CASE("a copy is read if it has lines that came after its log's target had finished the file") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key == folder.key() ? run.tail : nullptr;
  };
  run.read();
  run_steps(folder, {"mv a.log a.log.1; echo new > a.log"});
  for (int i = 0; i < 3; ++i) {
    run.read();
    run.clock.advance(70s);
  }
  run_steps(folder, {"echo late >> a.log.1; cp a.log.1 a.log.2", "echo later >> a.log.1"});
  const auto copy = run.make_tail(PositionKey{folder.log + ".2", "{}"});
  run.read();
  CHECK(run.read_with(*copy).contains("late "));
}

TEST_CASE("a copy that is written over the last one is not read again") {
  const TestFolder folder;
  folder.write("");
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key.path == folder.log ? run.tail : nullptr;
  };
  const auto copy = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  for (const char* name : {"a", "b", "c"}) {
    folder.write(many(name));
    run.read();
    folder.let_time_pass();
    fs::copy_file(folder.log, folder.log + ".1", fs::copy_options::overwrite_existing);
    run.read_with(*copy);
    folder.write("", std::ios::trunc);
    for (int i = 0; i < 3; ++i) {
      run.read();
      run.read_with(*copy);
    }
  }
  CHECK(brief(run.read()) == "[a] [b] [c] ");
}

TEST_CASE("a copy of what a log had before anybody looked is read by its own target") {
  for (const std::string& later :
       {many("later"), std::string("five\nsix\n"), std::string("\ufefffive\nsix\n")}) {
    const TestFolder folder;
    folder.write("one\n");
    Run run(folder);
    run.environment.is_target = [&](const std::string&) { return true; };
    run.environment.find_target = [&](const PositionKey& key) {
      return key.path == folder.log ? run.tail : nullptr;
    };
    CHECK(run.read() == "one ");
    // The log is replaced, copied and truncated, and gets more than the copy has.
    folder.let_time_pass();
    fs::remove(folder.log);
    folder.write("two\n");
    folder.rotate_by_copy();
    folder.let_time_pass(folder.log + ".1");
    folder.write(later);
    const std::string expected = brief(run.read());
    CHECK(expected.starts_with("one "));
    folder.let_time_pass();
    folder.write("", std::ios::trunc);
    folder.write("new\n");
    CHECK(brief(run.read()) == expected + "new ");
    const auto own = run.make_tail(PositionKey{folder.log + ".1", "{}"});
    run.read();  // The log's target checks its path first.
    CHECK(brief(run.read_with(*own)) == expected + "new two ");
  }
}

TEST_CASE("a file is not read again by a target that is found after several rotations") {
  const TestFolder folder;
  folder.write("0\n");
  Run run(folder);
  std::string expected = "0 ";
  CHECK(run.read() == expected);
  constexpr int rotations = 10;
  for (int i = 1; i <= rotations; ++i) {
    folder.let_time_pass();
    for (int j = i - 1; j > 0; --j)
      fs::rename(fmt::format("{}.{}", folder.log, j), fmt::format("{}.{}", folder.log, j + 1));
    fs::rename(folder.log, folder.log + ".1");
    folder.write(fmt::format("{}\n", i));
    expected += fmt::format("{} ", i);
    CHECK(run.read() == expected);
    run.clock.advance(2s);
    run.read();
  }
  const std::string oldest = fmt::format("{}.{}", folder.log, rotations);
  CHECK(run.read_with(*run.make_tail(PositionKey{oldest, "{}"})) == expected);
}

TEST_CASE("a short copy from before the first read is not read again, however fast the log is") {
  const TestFolder folder;
  folder.write("one\n");
  folder.let_time_pass();
  fs::copy_file(folder.log, folder.log + ".1");
  folder.let_time_pass(folder.log + ".1");
  folder.write("late\n");
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key.path == folder.log ? run.tail : nullptr;
  };
  run.set_receivers({run.collector, std::make_shared<Truncater>(folder)});
  CHECK(run.read() == "one late ");
  run.set_receivers({run.collector});
  const auto copy = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  run.read();
  CHECK(run.read_with(*copy) == "one late ");
}

TEST_CASE("a compressed copy is left to a log that is only about to be read") {
  const TestFolder folder;
  folder.write(many("a"));
  run_steps(folder, {"gzip < a.log > a.log.1.gz"});
  Run run(folder);
  const auto archive = make_archive_tail(run, folder);
  for (const auto& tail : {archive, run.tail, archive}) run.read_with(*tail);
  CHECK(brief(run.read()) == "[a] ");
  CHECK(archive->has_begun());
}

TEST_CASE("an archive of an earlier generation is read although its log begins with its text") {
  const TestFolder folder;
  folder.write(many("a"));
  run_steps(folder, {"gzip < a.log > a.log.1.gz", ": > a.log"});
  Run run(folder);
  run.read();
  folder.let_time_pass();
  folder.write(many("a"));
  const auto archive = make_archive_tail(run, folder);
  for (const auto& tail : {archive, run.tail, archive}) run.read_with(*tail);
  CHECK(brief(run.read()) == "[a] [a] ");
}

TEST_CASE("a short copy is left to its log, however late that is truncated") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key.path == folder.log ? run.tail : nullptr;
  };
  run.read();
  folder.let_time_pass();
  fs::copy_file(folder.log, folder.log + ".1");
  const auto copy = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  for (int i = 0; i < 6; ++i) {
    if (i == 3) folder.write("two\n", std::ios::trunc);
    run.read();
    run.read_with(*copy);
    run.clock.advance(GrowthWatch::wait_max);
  }
  CHECK(run.read() == "one two ");
}

TEST_CASE("a copy is left to its unread log while the truncation hasn't set the time yet") {
  const TestFolder folder;
  folder.write("");
  Run(folder).read();
  run_steps(folder, {"echo one > a.log; touch -r a.log time", "cp a.log a.log.1",
                     ": > a.log; touch -r time a.log"});
  Run run(folder);
  run.environment.find_target = [&](const PositionKey& key) {
    return key.path == folder.log ? run.tail : nullptr;
  };
  const auto copy = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  for (const char* step : {"touch a.log", "gzip a.log.1; echo two >> a.log"}) {
    run.read();
    run.read_with(*copy);
    run_steps(folder, {step});
  }
  CHECK(run.read() == "one two ");
}

TEST_CASE("a copy that is removed with its log isn't read because the log's target ends first") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  std::shared_ptr<Tail> log = run.tail;
  run.environment.find_target = [&](const PositionKey& key) {
    return key.path == folder.log ? log : nullptr;
  };
  run.read();
  folder.let_time_pass();
  fs::copy_file(folder.log, folder.log + ".1");
  const auto copy = run.make_tail(PositionKey{folder.log + ".1", "{}"});
  run.read_with(*copy);
  log = nullptr;
  copy->retire(*inspect(folder.log + ".1"));
  ReadBuffers buffers;
  CHECK(copy->work(buffers).is_over);
  CHECK(run.collector->lines == "one ");
}

TEST_CASE("a log that waits for a similar one loses no file that was rotated meanwhile") {
  const TestFolder folder;
  const PositionKey key{folder.path + "/a-5433.log", "{}"};
  const auto append = [&](const std::string& path, std::string_view line) {
    folder.let_time_pass();
    std::ofstream(path, std::ios::app) << line;
  };
  append(folder.log, "");
  append(key.path, "one\n");
  {
    Run run(folder);
    CHECK(run.read_with(*run.make_tail(key)) == "one ");
  }
  fs::resize_file(key.path, 0);
  append(key.path, "two\n");
  fs::rename(key.path, key.path + ".1");
  append(key.path, "four\n");
  append(key.path + ".1", "three\n");
  {
    Run run(folder);
    run.environment.find_target = [&](const PositionKey& other) {
      return other.path == folder.log ? run.tail : nullptr;
    };
    run.collector->is_full = true;
    run.read_with(*run.make_tail(key));
  }
  fs::rename(key.path + ".1", key.path + ".2");
  fs::rename(key.path, key.path + ".1");
  append(key.path, "five\n");
  Run run(folder);
  CHECK(run.read_with(*run.make_tail(key)) == "two three four five ");
}

}  // namespace alloy::file_tail
