// Tests records that the log shares with their source, and readers that finish them in any order.
#include <doctest/doctest.h>

#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::queue {
namespace {

struct NotedKeeping final : RecordOwner {
  explicit NotedKeeping(std::string& all, std::string own) : notes(all), name(std::move(own)) {}
  void done() override { notes += name; }
  std::string& notes;
  std::string name;
};

struct SharingFixture {
  void open() { log = *Log::open({.folder = "q", .files = &files}); }
  void share(const std::string& text) {
    const auto memory = std::make_shared<std::string>(text);
    log->share({.header = {.info = {.counts = {1}}}, .shared = *memory, .memory = memory}, nullptr,
               std::make_unique<NotedKeeping>(released, text));
  }
  // Reads to the end; an empty record is "-".
  static std::string read(Reader& reader) {
    std::string all;
    while (const auto record = *reader.next())
      all +=
          record->header.payload_bytes == 0 ? "-" : record->payload + std::string(record->shared);
    return all;
  }

  MemoryFileSystem files;
  std::string released;
  std::shared_ptr<Log> log;
};

}  // namespace

TEST_CASE_FIXTURE(SharingFixture, "a shared record is released when it is finished or written") {
  open();
  const auto reader = log->reader("r");
  for (const char* text : {"a", "b", "c"}) share(text);
  CHECK_FALSE(log->can_share(3));
  CHECK(read(*reader) == "abc");
  reader->acknowledge(2);
  CHECK(released == "b");
  CHECK(log->reader_stats("r").pending[0] == 2);
  CHECK(log->stats().bytes_appended == 0);
  log->write_borrowed();
  CHECK(released == "bac");
  open();
  CHECK(read(*log->reader("r")) == "a-c");
}

TEST_CASE_FIXTURE(SharingFixture,
                  "a reader that was behind at a kill misses and miscounts nothing") {
  open();
  const auto fast = log->reader("fast");
  log->add_reader("slow");
  share("a");
  CHECK(read(*fast) == "a");
  fast->acknowledge(1);
  CHECK(released == "");
  open();
  log->append({.counts = {1}}, "a");  // The source sends the record again.
  CHECK(read(*log->reader("slow")) == "a");
  CHECK(log->reader_stats("slow").dropped == ReaderStats().dropped);
}

TEST_CASE_FIXTURE(SharingFixture, "the next process doesn't repeat what a closed reader finished") {
  open();
  const auto reader = log->reader("r");
  for (const char* text : {"a", "b", "c", "d", "e", "f"}) log->append({.counts = {1}}, text);
  for (int i = 0; i < 5; ++i) REQUIRE(*reader->next());
  for (const uint64_t sequence : {2U, 3U, 5U}) reader->acknowledge(sequence);
  reader->close();
  open();
  CHECK(log->reader_stats("r").records_pending == 3);
  CHECK(log->reader_stats("r").pending[0] == 3);
  CHECK(read(*log->reader("r")) == "adf");
  CHECK(log->reader_stats("r").dropped == ReaderStats().dropped);
}

TEST_CASE_FIXTURE(SharingFixture, "a loss between two records in memory is counted") {
  open();
  const auto reader = log->reader("r");
  files.fail_writes = true;
  log->append({}, "a");
  log->lose({5});
  log->append({}, "b");
  CHECK(read(*reader) == "ab");
  CHECK(reader->dropped()[static_cast<size_t>(DropReason::damaged)][0] == 5);
}

TEST_CASE_FIXTURE(SharingFixture, "only a synced log survives a loss of power") {
  for (const bool is_synced : {false, true}) {
    open();
    log->add_reader("r");
    log->append({}, "a");
    log->set_synced(is_synced);
    log->append({}, "b");
    MemoryFileSystem left = files.after_power_loss();
    CHECK(read(*(*Log::open({.folder = "q", .files = &left}))->reader("r")) ==
          (is_synced ? "abab" : ""));
  }
}

TEST_CASE_FIXTURE(SharingFixture, "a log without a folder works in memory until it gets one") {
  files.fail_opens = true;
  log = Log::open_anyway({.folder = "q", .files = &files});
  CHECK_FALSE(log->check_folder());
  const auto reader = log->reader("r");
  CHECK_FALSE(log->has(log->append({}, "a")));
  CHECK(read(*reader) == "a");
  files.fail_opens = false;
  log->tidy();
  CHECK(log->check_folder());
  CHECK(log->has(1));
}

}  // namespace alloy::queue
