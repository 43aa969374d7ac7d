// Tests that a log reads records where they are while its reader keeps up, and writes them
// otherwise.
#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "queue/log.h"
#include "queue/memory_file_system.h"
#include "queue/open_batch.h"
#include "queue/reader.h"

namespace alloy::queue {
namespace {

using Payloads = std::vector<std::string>;

class CountDone final : public RecordOwner {
 public:
  explicit CountDone(int& done) : done_(done) {}
  void done() override { ++done_; }

 private:
  int& done_;
};

struct LendingFixture {
  MemoryFileSystem files;
  std::shared_ptr<Log> log = *Log::open({.folder = "q", .files = &files});
  std::vector<std::unique_ptr<OpenBatch>> batches;
  int done = 0;

  // Lends a new batch with this text to the log. Returns false if the log declines.
  bool lend(std::string_view text) {
    const size_t number = batches.size() + 1;
    OpenBatch& batch = *batches.emplace_back(std::make_unique<OpenBatch>(
        OpenBatch::Options{.path = "q/" + OpenBatch::file_name(number), .files = &files}));
    std::ranges::copy(text, batch.bytes().begin());
    batch.set_number(number);
    batch.commit(text.size(), {.counts = {1}});
    std::unique_ptr<RecordOwner> kept = std::make_unique<CountDone>(done);
    return batch.lend(*log, {batch.bytes().data(), text.size()}, batch.info(), kept);
  }
  size_t segments() const {
    return static_cast<size_t>(std::ranges::count_if(
        files.contents, [](const auto& file) { return file.first.ends_with(".segment"); }));
  }
  static Payloads read(Log& log) {
    Payloads payloads;
    const auto reader = log.reader("r");
    while (const auto record = *reader->next()) payloads.push_back(record->payload);
    CHECK(reader->stats().dropped[static_cast<size_t>(DropReason::damaged)] == Counts{});
    return payloads;
  }
  // Returns what the next process finds if this one dies now.
  Payloads after_death() const {
    MemoryFileSystem left = files.snapshot();
    const auto next = *Log::open({.folder = "q", .files = &left});
    recover_open_batches(*next, left, {},
                         [](std::span<const char> bytes, RecordInfo&, std::string& payload) {
                           payload.assign(bytes.data(), bytes.size());
                           return true;
                         });
    return read(*next);
  }
};

TEST_CASE("what a reader finishes soon is never written") {
  LendingFixture f;
  const auto reader = f.log->reader("r");
  for (int i = 0; i < 20; ++i) {
    const std::string text = std::to_string(i);
    REQUIRE(f.lend(text));
    CHECK(f.after_death() == Payloads{text});
    const auto record = *reader->next();
    REQUIRE(record);
    CHECK(record->payload == text);
    CHECK(f.done == i);
    reader->acknowledge(record->header.sequence);
    CHECK(f.done == i + 1);
    CHECK(f.after_death().empty());
  }
  CHECK(f.segments() == 0);
  CHECK(f.log->is_drained());
}

TEST_CASE(
    "what a reader leaves is written in order, and so is all that follows until it is through") {
  LendingFixture f;
  f.log->add_reader("r");
  Payloads all;
  int borrowed = 0;
  for (int i = 0; i < 10; ++i) {
    all.push_back(std::to_string(i));
    if (f.lend(all.back())) {
      ++borrowed;
    } else {
      f.batches.back()->seal(*f.log, all.back(), {.counts = {1}});
    }
    CHECK(f.after_death() == all);
  }
  CHECK(borrowed > 0);
  CHECK(borrowed < 10);
  CHECK(f.done == borrowed);
  CHECK(LendingFixture::read(*f.log) == all);
  const auto reader = f.log->reader("r");
  while (const auto record = *reader->next()) reader->acknowledge(record->header.sequence);
  CHECK(f.lend("next"));
  CHECK(f.after_death() == Payloads{"next"});
}

TEST_CASE("lent records are written when somebody asks for it, and before another reader comes") {
  LendingFixture f;
  f.log->add_reader("r");
  REQUIRE(f.lend("text"));
  SUBCASE("a second reader") {
    f.log->add_reader("other");
    CHECK_FALSE(f.lend("refused"));
    f.batches.pop_back();
    f.files.contents.erase("q/" + OpenBatch::file_name(2));
  }
  SUBCASE("now") { f.log->write_borrowed(); }
  SUBCASE("housekeeping") { f.log->tidy(); }
  CHECK(f.done == 1);
  CHECK(f.segments() == 1);
  CHECK(f.after_death() == Payloads{"text"});
  CHECK(LendingFixture::read(*f.log) == Payloads{"text"});
}

TEST_CASE("batches that the log has borrowed come before those that were still open") {
  LendingFixture f;
  f.log->add_reader("r");
  // This batch was begun first, and isn't full yet.
  OpenBatch open({.path = "q/" + OpenBatch::file_name(0), .files = &f.files});
  open.bytes()[0] = 'c';
  open.set_number(0);
  open.commit(1, {.counts = {1}});
  REQUIRE(f.lend("a"));
  REQUIRE(f.lend("b"));
  CHECK(f.after_death() == Payloads{"a", "b", "c"});
}

}  // namespace
}  // namespace alloy::queue
