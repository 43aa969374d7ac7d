#include "components/otelcol/shared/batches/batcher.h"

#include <doctest/doctest.h>

#include "base/memory/memory_budget.h"
#include "queue/memory_file_system.h"

namespace alloy::otelcol {
namespace {

// A process with a synced queue. After a restart, its disk is full. The telemetry of each batch is
// one letter.
struct SyncedQueue {
  explicit SyncedQueue(queue::MemoryFileSystem disk) : files(std::move(disk)) {
    files.bytes_max = files.contents.empty() ? UINT64_MAX : files.used();
    log->add_reader("r");
    queue::recover_open_batches(*log, files, {}, [&](auto bytes, auto&, std::string& payload) {
      recovered += payload = bytes.back();
      return true;
    });
    log->set_synced(true);
    batcher.set_rules({.batch = {}, .safety = BatchFile::Safety::from_power_loss});
  }
  // The disk has room for the batch's file, but none for its record in the log.
  void add_and_fill_disk(std::string_view letter) {
    files.bytes_max = UINT64_MAX;
    batcher.add({"", letter}, 1, nullptr, Batcher::Waits::until_safe);
    files.bytes_max = files.used();
  }

  queue::MemoryFileSystem files;
  std::shared_ptr<queue::Log> log = queue::Log::open({.folder = "q", .files = &files}).value();
  Batcher batcher{{otlp::Signal::metrics, log, {&files, "q", {}}, real_clock(), [](auto&&...) {}}};
  std::string recovered;
};

}  // namespace

TEST_CASE("batches that a full disk keeps out of the log stay in order through a loss of power") {
  SyncedQueue first({});
  // These leave two spare files, of which the one with the higher number is used first.
  for (const char* client : {"x", "y"})
    first.batcher.add({client, "-"}, 1, nullptr, Batcher::Waits::until_safe);
  first.batcher.close_all();
  for (const char* letter : {"a", "b"}) {
    first.add_and_fill_disk(letter);
    first.batcher.close_all();
  }
  CHECK(SyncedQueue(first.files.after_power_loss()).recovered == "ab");
}

TEST_CASE("a batch recovered on a full disk keeps its place through another loss of power") {
  SyncedQueue first({});
  first.add_and_fill_disk("a");
  SyncedQueue second(first.files.after_power_loss());
  second.add_and_fill_disk("b");
  second.batcher.close_all();
  CHECK(SyncedQueue(second.files.after_power_loss()).recovered == "ab");
}

TEST_CASE(
    "a batch that was synced for a read position stays safe when a full disk has room again") {
  SyncedQueue first({});
  first.log->set_synced(false);
  first.batcher.set_rules({.batch = {}, .safety = BatchFile::Safety::from_kill});
  first.add_and_fill_disk("a");
  first.batcher.sync();
  REQUIRE(first.log->sync());
  first.batcher.close_all();
  REQUIRE(first.log->bytes_in_memory() > 0);
  first.files.bytes_max = UINT64_MAX;
  first.log->tidy();
  first.batcher.add({"", "b"}, 1, nullptr, Batcher::Waits::until_safe);
  first.batcher.sync();  // The file that had the first batch now has the second one.
  SyncedQueue second(first.files.after_power_loss());
  CHECK(second.log->reader_stats("r").records_pending == 2);
}

TEST_CASE("an open batch that can't be synced fails the sync of its log") {
  queue::MemoryFileSystem files;
  const auto log = queue::Log::open({.folder = "q", .files = &files}).value();
  log->add_reader("r");
  Batcher batcher(
      {otlp::Signal::logs, log, {&files, "q", {}}, real_clock(), [](uint64_t, const otlp::Batch&) {
       }});
  REQUIRE(log->sync());
  batcher.add({"", "line"}, 1, nullptr, Batcher::Waits::until_safe);
  REQUIRE(batcher.has_open());
  files.fail_writes = true;
  batcher.sync();
  CHECK_FALSE(log->sync());
  files.fail_writes = false;
  CHECK(log->sync());
  CHECK(log->reader_stats("r").records_pending == 1);
}

TEST_CASE("a batch is closed at a small share of the memory limit") {
  queue::MemoryFileSystem files;
  const auto log = queue::Log::open({.folder = "q", .files = &files}).value();
  log->add_reader("r");
  const MemoryBudget memory(128 << 20, real_clock(), [] { return uint64_t{0}; });
  std::vector<size_t> closed;
  const auto note = [&](uint64_t, const otlp::Batch& batch) { closed.push_back(batch.items); };
  Batcher batcher({otlp::Signal::logs, log, {&files, "q", {}}, real_clock(), note, &memory});
  const std::string request(300'000, 'x');
  for (int i = 0; i < 7; ++i) batcher.add({"", request}, 1, nullptr, Batcher::Waits::until_safe);
  CHECK(closed == std::vector<size_t>{3, 3});
}

}  // namespace alloy::otelcol
