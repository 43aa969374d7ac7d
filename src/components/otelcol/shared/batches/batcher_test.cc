#include "components/otelcol/shared/batches/batcher.h"

#include <doctest/doctest.h>

#include "queue/memory_file_system.h"

namespace alloy::otelcol {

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

}  // namespace alloy::otelcol
