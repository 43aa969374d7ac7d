#include "queue/open_batch.h"

#include <doctest/doctest.h>

#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::queue {

TEST_CASE("a synced batch survives a loss of power right after its recovery") {
  const auto restart = [](MemoryFileSystem& files) {
    auto log = *Log::open({.folder = "q", .files = &files});
    log->add_reader("r");
    recover_open_batches(*log, files, {}, [](auto bytes, RecordInfo&, std::string& payload) {
      payload.assign(bytes.data(), bytes.size());
      return true;
    });
    return log;
  };
  MemoryFileSystem files;
  {
    OpenBatch batch({.path = "q/open-0.batch", .capacity = 10, .files = &files});
    batch.room()[0] = 'a';
    batch.commit(1, {.counts = {1}});
    REQUIRE(batch.sync());
  }
  const auto recovered = restart(files);
  CHECK_FALSE(recovered->is_synced());

  // The disk has noted that the batch's file is gone.
  MemoryFileSystem left = files.after_power_loss(MemoryFileSystem::Names::present);
  const auto record = *restart(left)->reader("r")->next();
  REQUIRE(record);
  CHECK(record->payload == "a");
}

}  // namespace alloy::queue
