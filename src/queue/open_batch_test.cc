#include "queue/open_batch.h"

#include <doctest/doctest.h>

#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::queue {
namespace {

std::shared_ptr<Log> start_and_recover(MemoryFileSystem& files) {
  auto log = *Log::open({.folder = "q", .files = &files});
  log->add_reader("r");
  recover_open_batches(*log, files, {}, [](auto bytes, RecordInfo&, std::string& payload) {
    payload.assign(bytes.data(), bytes.size());
    return true;
  });
  return log;
}

OpenBatch leave_batch(MemoryFileSystem& files) {
  OpenBatch batch({.path = "q/open-0.batch", .capacity = 10, .files = &files});
  batch.room()[0] = 'a';
  batch.commit(1, {.counts = {1}});
  return batch;
}

// The disk has noted that the batch's file is gone.
void check_batch_after_power_loss(const MemoryFileSystem& files) {
  MemoryFileSystem left = files.after_power_loss(MemoryFileSystem::Names::present);
  const auto record = *start_and_recover(left)->reader("r")->next();
  REQUIRE(record);
  CHECK(record->payload == "a");
}

}  // namespace

TEST_CASE("a synced batch survives a loss of power right after its recovery") {
  MemoryFileSystem files;
  REQUIRE(leave_batch(files).sync());
  const auto recovered = start_and_recover(files);
  CHECK_FALSE(recovered->is_synced());
  check_batch_after_power_loss(files);
}

TEST_CASE("a synced batch survives a loss of power if the disk only has room after its recovery") {
  MemoryFileSystem files;
  start_and_recover(files);
  REQUIRE(leave_batch(files).sync());
  files.bytes_max = files.used();
  const auto recovered = start_and_recover(files);
  REQUIRE(recovered->bytes_in_memory() > 0);
  files.bytes_max = UINT64_MAX;
  recovered->tidy();
  REQUIRE(recovered->bytes_in_memory() == 0);
  check_batch_after_power_loss(files);
}

TEST_CASE("the recovery of a batch that nobody has synced doesn't wait for the disk") {
  MemoryFileSystem files;
  leave_batch(files);
  CHECK(start_and_recover(files)->reader_stats("r").records_pending == 1);
  CHECK(files.after_power_loss().contents.empty());
}

}  // namespace alloy::queue
