#include "components/otelcol/shared/batches/batcher.h"

#include <doctest/doctest.h>

#include "base/memory/memory_budget.h"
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
