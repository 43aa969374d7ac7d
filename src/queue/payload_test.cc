// Tests how the payloads of records are stored, and which buffers they are read into.
#include <doctest/doctest.h>

#include "queue/memory_file_system.h"
#include "queue/reader.h"

namespace alloy::queue {
namespace {

std::shared_ptr<Log> open_log(MemoryFileSystem& files) {
  return Log::open({.folder = "q", .files = &files}).value();
}

std::string next_payload(Reader& reader) {
  auto record = reader.next();
  REQUIRE((record && *record));
  return std::move((*record)->payload);
}

}  // namespace

TEST_CASE("a payload in parts is read as one, from the disk and from memory") {
  MemoryFileSystem files;
  const auto log = open_log(files);
  const auto reader = log->reader("a");
  const std::string_view parts[] = {"head,", "body"};
  log->append({}, parts);
  CHECK(next_payload(*reader) == "head,body");
  files.fail_writes = true;
  log->append({}, parts);
  CHECK(next_payload(*reader) == "head,body");
}

TEST_CASE("the memory of an earlier payload serves the next one, whatever its size") {
  MemoryFileSystem files;
  const auto log = open_log(files);
  const auto reader = log->reader("a");
  std::string large(5000, 'x');
  const char* const bytes = large.data();
  reader->reuse(std::move(large));
  reader->reuse("small");
  for (const std::string& payload : {std::string(100, 'a'), std::string(3000, 'b')}) {
    log->append({}, payload);
    std::string read = next_payload(*reader);
    CHECK(read == payload);
    CHECK(read.data() == bytes);
    reader->reuse(std::move(read));
  }
}

}  // namespace alloy::queue
