// Tests files that move to the path of another target, as when a writer uses a temporary name until
// a file is complete, or renames a file that has several names.
#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

namespace fs = std::filesystem;

// Returns what both targets have read after a while.
std::string read_both(Run& run, Tail& other) {
  for (int i = 0; i < 4; ++i) {
    run.read();
    run.read_with(other);
    run.clock.advance(1s);
  }
  return run.collector->lines;
}

}  // namespace

TEST_CASE("a link that replaces a removed target doesn't read its open file again") {
  const TestFolder folder;
  folder.write("one\n");
  run_steps(folder, {"ln -s . link"});
  Run run(folder);
  run.read();
  run.tail->retire(*inspect(folder.log));
  const auto next = run.make_tail(PositionKey{folder.path + "/link/a.log", "{}"});
  run.read_with(*next);
  for (ReadBuffers buffers; !run.tail->work(buffers).is_over;) run.clock.advance(1s);
  folder.write("two\n");
  CHECK(run.read_with(*next) == "one two ");
}

TEST_CASE("a file that is resumed in its archive doesn't claim the next file with its inode") {
  const TestFolder folder;
  const TestFolder neighbour;
  folder.write(many("a"));
  Run run(neighbour);
  run.read_with(*run.make_tail(folder));
  FoundFile next = *open_found(folder.log);  // While it is open, no real file gets the inode.
  ++next.info.born_ns;
  run_steps(folder, {"echo b >> a.log; mv a.log a.log.1; gzip a.log.1; echo c > a.log"});
  bool is_claimed = false;
  run.directories.before_listing = [&] {
    is_claimed |= run.open_files.find_other(next, *run.tail) != nullptr;
  };
  CHECK(brief(run.read_with(*run.make_tail(folder))) == "[a] b c ");
  CHECK_FALSE(is_claimed);
}

TEST_CASE("a file that is renamed to the path of another target is read on there") {
  const TestFolder folder;
  const std::string draft = folder.log + ".tmp~";
  std::ofstream(draft) << "one\n";
  Run run(folder);
  const auto other = run.make_tail(PositionKey{draft, "{}"});
  CHECK(read_both(run, *other) == "one ");
  SUBCASE("where there was another file") { folder.write("old\n"); }
  SUBCASE("where there was none") {}
  const std::string before = read_both(run, *other);
  fs::rename(draft, folder.log);
  SUBCASE("though the other target stays") {}
  SUBCASE("when the other target has vanished") { other->linger(); }
  std::ofstream writer;
  SUBCASE("while it is written to") {
    writer.open(folder.log, std::ios::app);
    other->linger();
  }
  folder.write("two\n");
  CHECK(read_both(run, *other) == before + "two ");
  folder.write("three\n");
  CHECK(read_both(run, *other) == before + "two three ");
  run.clock.advance(70s);
  CHECK(read_both(run, *other) == before + "two three ");
  folder.write("four\n");
  CHECK(read_both(run, *other) == before + "two three four ");
}

TEST_CASE("a file that an earlier run has read as that of a target that is gone is read on") {
  const TestFolder folder;
  const std::string draft = folder.log + ".tmp~";
  std::ofstream(draft) << "one\n";
  {
    Run run(folder);
    const auto other = run.make_tail(PositionKey{draft, "{}"});
    CHECK(run.read_with(*other) == "one ");
  }
  fs::rename(draft, folder.log);
  folder.write("two\n");
  Run run(folder);
  CHECK(run.read() == "two ");
  // The first target doesn't return to the file either.
  folder.write("three\n");
  std::ofstream(draft) << "new\n";
  const auto other = run.make_tail(PositionKey{draft, "{}"});
  CHECK(read_both(run, *other) == "two three new ");
}

TEST_CASE("a start that doesn't find the folder of a log gives none of its files up") {
  const TestFolder folder;
  const PositionKey key{folder.path + "/d/a.log", "{}"};
  fs::create_directory(folder.path + "/d");
  std::ofstream(key.path) << "one\n";
  {
    Run run(folder);
    CHECK(run.read_with(*run.make_tail(key)) == "one ");
  }
  std::ofstream(key.path, std::ios::app) << "two\n";
  fs::rename(key.path, key.path + ".1");
  std::ofstream(key.path) << "three\n";
  fs::rename(folder.path + "/d", folder.path + "/e");
  Run run(folder);
  const auto tail = run.make_tail(key);
  CHECK(read_both(run, *tail) == "");
  CHECK(tail->problem() == "");
  fs::rename(folder.path + "/e", folder.path + "/d");
  CHECK(read_both(run, *tail) == "two three ");
}

TEST_CASE(
    "a removed target takes failed lines from the copy of a log that is truncated just then") {
  struct Holder final : LogsReceiver {
    Result<> receive(const LogBatch& batch) override {
      if (!is_holding) std::exchange(on_retry, [] {})();
      if (!is_holding) return collector.receive(batch);
      held.push_back(batch.delivery);
      return {};
    }
    bool is_holding = true;
    std::vector<DeliveryPointer> held;
    std::function<void()> on_retry;
    Collector collector;
  };
  const TestFolder folder;
  folder.write(many("one"));
  Run run(folder);
  const auto holder = std::make_shared<Holder>();
  run.set_receivers({holder});
  run.read();
  folder.write("two\n");
  run.read();
  run.tail->retire(*inspect(folder.log));
  run.read();
  REQUIRE(holder->held.size() == 2);
  holder->is_holding = false;
  holder->on_retry = [&] { folder.rotate_by_copy(); };
  for (const auto& delivery : std::exchange(holder->held, {})) delivery->fail();
  run.read();
  CHECK(brief(holder->collector.lines) == "[one] two ");
  CHECK(run.tail->counters().lost_bytes == 0);
}

TEST_CASE("a file of another file system is another file, though it has the same inode number") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  const std::string path = folder.path + "/b.log";
  std::ofstream(path) << "two\n";
  const auto other = run.make_tail(PositionKey{path, "{}"});
  FoundFile found{path, *open_file(path), *inspect(folder.log)};
  CHECK((run.open_files.find_other(found, *other) == run.tail));
  ++found.info.inode.device;
  CHECK((run.open_files.find_other(found, *other) == nullptr));
}

}  // namespace alloy::file_tail
