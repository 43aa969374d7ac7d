// Tests that the file of a finished segment is reused, and that its old records are never read.
#include <doctest/doctest.h>

#include "queue/log.h"
#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::queue {
namespace {

constexpr size_t record_bytes = 1 << 20;

struct SpareFixture {
  MemoryFileSystem files;
  ManualClock clock;

  std::shared_ptr<Log> open(MemoryFileSystem& from) {
    auto log = Log::open({.folder = "q", .files = &from, .clock = &clock});
    REQUIRE(log);
    return *log;
  }
  static void append(Log& log, char letter) {
    RecordInfo info;
    info.counts[0] = 1;
    log.append(info, std::string(record_bytes, letter));
  }
};

// The first letters of all records that are left.
std::string read_letters(Log& log) {
  const auto reader = log.reader("a");
  std::string letters;
  while (const auto record = *reader->next()) {
    letters += record->payload.front();
    reader->acknowledge(record->header.sequence);
  }
  return letters;
}

}  // namespace

TEST_CASE("a queue that is read in time keeps using the same two files") {
  SpareFixture f;
  const auto log = f.open(f.files);
  log->add_reader("a");
  std::set<MemoryFileSystem::Content> contents;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    SpareFixture::append(*log, letter);
    CHECK(read_letters(*log) == std::string(1, letter));
    for (const auto& [path, content] : f.files.contents) {
      if (path.ends_with(".segment")) contents.insert(content);
    }
  }
  CHECK(log->stats().segments_removed > 4);
  CHECK(contents.size() <= 2);
}

TEST_CASE("after a crash, records of a file's earlier life don't come back") {
  SpareFixture f;
  const auto log = f.open(f.files);
  log->add_reader("a");
  for (const char letter : std::string_view("abcdefgh")) {
    SpareFixture::append(*log, letter);
    read_letters(*log);
  }
  SpareFixture::append(*log, 'y');
  SpareFixture::append(*log, 'z');
  MemoryFileSystem left = f.files.snapshot();
  CHECK(read_letters(*f.open(left)) == "yz");

  // Without its cursor, a reader gets all records of the newest segments again, but no older ones.
  MemoryFileSystem without_cursor = f.files.snapshot();
  std::erase_if(without_cursor.contents,
                [](const auto& file) { return file.first.ends_with(".cursor"); });
  const auto again = f.open(without_cursor);
  const std::string letters = read_letters(*again);
  CHECK(letters.ends_with("yz"));
  CHECK(std::ranges::is_sorted(letters));
  CHECK(std::ranges::adjacent_find(letters) == letters.end());
  CHECK(again->reader_stats("a").dropped[static_cast<size_t>(DropReason::damaged)] == Counts{});
}

TEST_CASE("a log that ends leaves no spare file behind") {
  SpareFixture f;
  auto log = f.open(f.files);
  log->add_reader("a");
  for (const char letter : std::string_view("abcdef")) SpareFixture::append(*log, letter);
  read_letters(*log);
  CHECK(f.files.contents.contains("q/spare"));
  log.reset();
  CHECK_FALSE(f.files.contents.contains("q/spare"));
}

}  // namespace alloy::queue
