#include "queue/reader.h"

#include <doctest/doctest.h>

#include "base/memory/memory_ceiling.h"
#include "queue/memory_file_system.h"

namespace alloy::queue {

TEST_CASE("a record can be read by its number until it is acknowledged, in any order") {
  MemoryFileSystem files;
  ManualClock clock;
  const auto log = Log::open({.folder = "q", .files = &files, .clock = &clock});
  REQUIRE(log);
  const auto reader = (*log)->reader("a");
  (*log)->append({}, "one");
  const uint64_t second = (*log)->append({}, "two");
  const auto payload = [&](uint64_t sequence) {
    const auto record = reader->again({.sequence = sequence}, 0);
    REQUIRE(record);
    return *record ? (*record)->payload : "none";
  };
  CHECK(payload(second) == "two");
  CHECK(payload(second + 1) == "none");
  const auto first = reader->next();
  REQUIRE((first && *first));
  CHECK((*first)->payload == "one");
  CHECK(payload(second) == "two");
  REQUIRE(reader->next());
  reader->acknowledge(second);
  CHECK(payload(second) == "none");
  CHECK(payload(second - 1) == "one");
}

TEST_CASE("a segment that can't be opened waits, however long that lasts") {
  MemoryFileSystem files;
  ManualClock clock;
  const auto log = Log::open({.folder = "q", .files = &files, .clock = &clock}).value();
  const auto reader = log->reader("a");
  log->append({}, "one");
  files.denied_suffix = "";
  for (int i = 0; i < 20; ++i) CHECK_FALSE(reader->next());
  files.denied_suffix.reset();
  CHECK(reader->next().value().value().payload == "one");
}

TEST_CASE("a disk that fails for a while doesn't cost all segments") {
  MemoryFileSystem files;
  ManualClock clock;
  const auto log =
      Log::open({.folder = "q", .limits = {.segment_bytes = 1}, .files = &files, .clock = &clock})
          .value();
  const auto reader = log->reader("a");
  for (const char* payload : {"read before", "first", "second", "third"}) log->append({}, payload);
  REQUIRE(reader->next());
  files.fail_reads = true;
  for (int i = 0; i < 6; ++i) CHECK_FALSE(reader->next());
  files.fail_reads = false;
  for (const char* payload : {"second", "third"})
    CHECK(reader->next().value().value().payload == payload);
}

TEST_CASE("a large payload is only read on request, also when its log is opened") {
  MemoryFileSystem files;
  ManualClock clock;
  const auto open = [&] {
    return Log::open({.folder = "q", .files = &files, .clock = &clock}).value();
  };
  const std::string large(9 << 20, 'a');
  {
    const auto log = open();
    log->add_reader("a");
    log->append({}, large);
  }
  const auto reader = under_ceiling(4 << 20, open).value()->reader("a");
  const Record unread = reader->next(1 << 20).value().value();
  CHECK(unread.payload.empty());
  CHECK((reader->again(unread.header, unread.offset).value().value().payload == large));
}

TEST_CASE("an earlier handle of a reader doesn't move the position under its successor") {
  MemoryFileSystem files;
  ManualClock clock;
  const auto log = Log::open({.folder = "q", .files = &files, .clock = &clock}).value();
  const auto former = log->reader("a");
  const uint64_t first = log->append({}, "one");
  log->append({}, "two");
  const auto next = log->reader("a");
  CHECK(next->next().value().value().payload == "one");
  former->close();
  former->acknowledge(first);
  CHECK_FALSE(former->next().value().has_value());
  CHECK(next->next().value().value().payload == "two");
  CHECK(next->stats().records_pending == 2);
  CHECK(log->stats().damages == 0);
}

}  // namespace alloy::queue
