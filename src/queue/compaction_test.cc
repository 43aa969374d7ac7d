// Tests that a log frees finished records while earlier ones wait.
#include <doctest/doctest.h>

#include "queue/log.h"
#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::queue {

TEST_CASE("finished records give back their room while some among them wait") {
  MemoryFileSystem files;
  const Log::Options options{.folder = "q", .limits = {.segment_bytes = 1000}, .files = &files};
  auto log = Log::open(options).value();
  auto reader = log->reader("r");
  const auto next = [&] { return reader->next().value().value_or(Record()); };
  std::vector<Record> waiting;
  for (int i = 0; i < 40; ++i) {
    const bool waits = i % 10 == 1;
    log->append({.counts = {1}}, waits ? fmt::format("<{}>", i) : std::string(600, 'x'));
    waits ? waiting.push_back(next()) : reader->acknowledge(next().header.sequence);
  }
  const uint64_t before = log->stats().bytes;
  while (log->compact_segment()) continue;
  CHECK(before - log->stats().bytes == 36 * 600);
  for (const Record& record : waiting)
    CHECK(reader->again(record.header, record.offset).value().value_or(Record()).payload ==
          record.payload);
  log->append({.counts = {1}}, "later");
  CHECK(next().payload == "later");

  reader.reset();
  log.reset();
  log = Log::open(options).value();
  reader = log->reader("r");
  std::string payloads;
  for (int i = 0; i < 40; ++i) payloads += next().payload;
  CHECK(payloads == "<1><11><21><31>later");
  CHECK(reader->dropped() == std::array<Counts, drop_reasons>{});
}

}  // namespace alloy::queue
