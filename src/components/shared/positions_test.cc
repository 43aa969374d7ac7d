#include "components/shared/positions.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/file.h"
#include "components/shared/outgoing/storage/durable_queue.h"
#include "queue/memory_file_system.h"

namespace alloy {
namespace {

struct TestFolder {
  TestFolder() {
    char name[] = "/tmp/positions.XXXXXX";
    path = mkdtemp(name);
  }
  ~TestFolder() { std::filesystem::remove_all(path); }
  std::string path;
};

}  // namespace

TEST_CASE("positions are written as Alloy does, and read back") {
  const Positions positions = {{{"/var/log/a.log", R"({b="x", job="j"})"}, "8"},
                               {{"/var/log/it's \n", "{}"}, "0"},
                               {{"cursor-x", "{}"}, "s=1;i=2"}};
  const std::string text = write_positions(positions);
  CHECK(
      text.starts_with("positions:\n  ? path: /var/log/a.log\n    labels: '{b=\"x\", job=\"j\"}'\n"
                       "  : \"8\"\n"));
  const auto again = parse_positions(text);
  REQUIRE(again);
  CHECK(*again == positions);
  CHECK(write_positions({}) == "positions: {}\n");
  CHECK(parse_positions("positions: {}\n")->empty());
  CHECK(parse_positions("")->empty());
}

TEST_CASE("positions keep paths with characters that YAML has no place for") {
  const Positions positions = {{{"/a\xC2\x81 \xC2\x85 \xE2\x80\xA8 \x7F \xEF\xBF\xBF", "{}"}, "1"},
                               {{"/" + std::string(3000, 'x'), "{}"}, "2"}};
  const auto read = parse_positions(write_positions(positions));
  REQUIRE(read);
  CHECK(*read == positions);
}

TEST_CASE("what is no positions file is an error") {
  CHECK_FALSE(parse_positions("positions: [1]\n"));
  CHECK_FALSE(parse_positions("positions:\n  a: b\n"));
  CHECK_FALSE(parse_positions("\t{"));
  CHECK_FALSE(parse_legacy_positions("positions: [not, a, map]\n"));
}

TEST_CASE("a positions file remembers, forgets what is gone, and takes over the older format") {
  const TestFolder folder;
  const std::string path = folder.path + "/positions.yml";
  const std::string legacy = folder.path + "/old.yml";
  std::ofstream(legacy) << "positions:\n  /none/a.log: \"4\"\n  cursor-x: abc\n";
  auto file = PositionsFile::open(path, nullptr, legacy);
  REQUIRE(file);
  CHECK((*file)->get({"/none/a.log", "{}"}) == "4");
  (*file)->put({legacy, "{}"}, "7");
  (*file)->forget_missing_files();
  REQUIRE((*file)->save());
  CHECK(std::filesystem::status(path).permissions() == std::filesystem::perms{0600});

  std::ofstream(legacy) << "positions:\n  /none/b.log: \"5\"\n";
  const auto again = PositionsFile::open(path, nullptr, legacy);
  REQUIRE(again);
  CHECK((*again)->all() == Positions{{{legacy, "{}"}, "7"}, {{"cursor-x", "{}"}, "abc"}});
}

TEST_CASE("a positions file that somebody removes is written anew, one that never was is not") {
  const TestFolder folder;
  const std::string path = folder.path + "/data/positions.yml";
  std::filesystem::create_directory(folder.path + "/data");
  const auto file = *PositionsFile::open(path, nullptr);
  REQUIRE(file->save());
  CHECK_FALSE(std::filesystem::exists(path));
  file->put({"cursor-a", "{}"}, "7");
  REQUIRE(file->save());
  std::filesystem::remove_all(folder.path + "/data");
  REQUIRE(file->save());
  CHECK((*PositionsFile::open(path, nullptr))->get({"cursor-a", "{}"}) == "7");
}

TEST_CASE("a positions file that can't be understood is refused once, a missing one is empty") {
  const TestFolder folder;
  const std::string path = folder.path + "/positions.yml";
  CHECK((*PositionsFile::open(path, nullptr))->all().empty());
  std::ofstream(path) << "positions: 3\n";
  CHECK(PositionsFile::open(path, nullptr).error().message() ==
        "invalid yaml positions file [" + path + "]: positions: not a map" +
            "; it is renamed to .damaged, so the next start has none");
  CHECK((*PositionsFile::open(path, nullptr))->all().empty());
  CHECK(std::filesystem::exists(path + ".damaged"));
}

TEST_CASE("a positions file that is too large to be read is set aside") {
  const TestFolder folder;
  const std::string path = folder.path + "/positions.yml";
  std::ofstream(path) << "positions: {}\n";
  std::filesystem::resize_file(path, file_bytes_max + 1);
  CHECK(PositionsFile::open(path, nullptr).error().message().contains("larger than"));
  CHECK(std::filesystem::exists(path + ".damaged"));
  CHECK(PositionsFile::open(path, nullptr).has_value());
}

TEST_CASE("a folder in place of a positions file is set aside") {
  const TestFolder folder;
  const std::string path = folder.path + "/positions.yml";
  std::filesystem::create_directory(path);
  CHECK_FALSE(PositionsFile::open(path, nullptr).has_value());
  CHECK(PositionsFile::open(path, nullptr).has_value());
}

TEST_CASE("a position isn't saved until the queues have synced its lines") {
  bool is_synced = false;
  bool is_written = false;
  SUBCASE("the sync before the save fails") { is_written = true; }
  SUBCASE("the write fails") {}
  SUBCASE("the write fails with --storage.fsync") { is_synced = true; }
  const TestFolder folder;
  queue::MemoryFileSystem files;
  Executor executor(1);
  outgoing::StoredData stored({.path = folder.path, .is_synced = is_synced}, real_clock());
  outgoing::DurableQueue lines({.context = {.component_id = "loki.write.a",
                                            .clock = real_clock(),
                                            .logger = {},
                                            .executor = executor.any(),
                                            .stored = &stored,
                                            .files = &files},
                                .finish = {},
                                .flush = [] {},
                                .count_removed = {},
                                .settle = {}});
  REQUIRE(lines.open({.component = folder.path + "/loki.write.a", .inner = "queue"}));
  REQUIRE(lines.admit(nullptr, outgoing::DurableQueue::Source::can_wait));
  const auto log = lines.store()->assign(1, {"a"});
  files.fail_writes = !is_written;
  log->append({.counts = {1, 0, 0, 0}}, "line");
  files.fail_writes = true;

  const std::string path = folder.path + "/positions.yml";
  const auto positions = PositionsFile::open(path, &stored).value();
  positions->put({"/a.log", "{}"}, "5");
  CHECK_FALSE(positions->save());
  CHECK_FALSE(std::filesystem::exists(path));
  files.fail_writes = false;
  CHECK(positions->save());
  CHECK(std::filesystem::exists(path));
}

}  // namespace alloy
