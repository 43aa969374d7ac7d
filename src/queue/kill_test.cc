// Tests with real files and a real SIGKILL that a process killed at any moment leaves a readable
// log.
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "base/testing/wait_until.h"
#include "queue/log.h"
#include "queue/open_batch.h"
#include "queue/reader.h"

namespace alloy::queue {
namespace {

// The child commits numbers one by one, eight per record, and reports in this shared memory.
struct Progress {
  std::atomic<uint64_t> committed = 0;     // All numbers below this are committed.
  std::atomic<uint64_t> acknowledged = 0;  // All numbers below this are acknowledged.
  std::atomic<uint64_t> borrowed = 0;      // The number of records that the log has borrowed.
};

Log::Options options_of(const std::string& folder) {
  return {.folder = folder, .limits = {.segment_bytes = 4000}};
}

std::vector<uint64_t> numbers_in(std::string_view payload) {
  std::vector<uint64_t> numbers(payload.size() / sizeof(uint64_t));
  std::memcpy(numbers.data(), payload.data(), numbers.size() * sizeof(uint64_t));
  return numbers;
}

bool finish_plain(std::span<const char> bytes, RecordInfo&, std::string& payload) {
  payload.assign(bytes.data(), bytes.size());
  return bytes.size() % sizeof(uint64_t) == 0;
}

// The batches that a child fills in turn.
class Batches {
 public:
  Batches(std::string folder, Log& log) : folder_(std::move(folder)), log_(log) { next(); }
  OpenBatch& current() { return *current_; }
  void seal() {
    const std::string payload(current_->bytes().data(), current_->committed());
    current_->seal(log_, payload, current_->info());
  }
  // Lends the current batch to the log. Returns false if the log declines.
  bool hand_over() {
    OpenBatch& full = *current_;
    const std::string_view payload(full.bytes().data(), full.committed());
    auto borrowed = std::make_unique<Borrowed>(std::move(current_), free_);
    std::unique_ptr<RecordOwner> kept = std::move(borrowed);
    if (full.lend(log_, payload, full.info(), kept)) {
      next();
      return true;
    }
    current_ = static_cast<Borrowed&>(*kept).take_back();
    seal();
    return false;
  }

 private:
  using Free = std::vector<std::unique_ptr<OpenBatch>>;
  class Borrowed final : public RecordOwner {
   public:
    Borrowed(std::unique_ptr<OpenBatch> batch, Free& free)
        : batch_(std::move(batch)), free_(free) {}
    void done() override {
      batch_->forget();
      free_.push_back(std::move(batch_));
    }
    std::unique_ptr<OpenBatch> take_back() { return std::move(batch_); }

   private:
    std::unique_ptr<OpenBatch> batch_;
    Free& free_;
  };

  void next() {
    if (free_.empty()) {
      current_ = std::make_unique<OpenBatch>(OpenBatch::Options{
          .path = folder_ + "/" + OpenBatch::file_name(files_++), .capacity = 4096});
    } else {
      current_ = std::move(free_.back());
      free_.pop_back();
      current_->clear();
    }
    current_->set_number(++begun_);
  }

  const std::string folder_;
  Log& log_;
  Free free_;
  std::unique_ptr<OpenBatch> current_;
  size_t files_ = 0;
  uint64_t begun_ = 0;
};

enum class Way : unsigned char { sealed, borrowed };

// Runs until killed.
[[noreturn]] void work(const std::string& folder, Progress& progress, Way way) {
  auto log = *Log::open(options_of(folder));
  recover_open_batches(*log, real_file_system(), {}, finish_plain);
  const auto reader = log->reader("r");
  Batches batches(folder, *log);
  std::minstd_rand random(static_cast<unsigned>(getpid()));
  for (uint64_t number = progress.committed.load();; ++number) {
    OpenBatch& batch = batches.current();
    std::memcpy(batch.room().data(), &number, sizeof number);
    RecordInfo info = batch.info();
    ++info.counts[0];
    batch.commit(batch.committed() + sizeof number, info);
    progress.committed.store(number + 1);
    if (number % 8 == 7) {
      if (way == Way::borrowed) {
        if (batches.hand_over()) ++progress.borrowed;
      } else {
        batches.seal();
      }
    }
    // The log only borrows records while the reader keeps up, so that mode reads more often.
    if (random() % (way == Way::borrowed ? 7 : 16) != 0) continue;
    const auto record = reader->next();
    if (!record || !*record) continue;
    reader->acknowledge((**record).header.sequence);
    progress.acknowledged.store(numbers_in((**record).payload).back() + 1);
  }
}

TEST_CASE("what was committed when the process was killed is delivered, nothing twice") {
  Way way = Way::sealed;
  SUBCASE("written into the log") {}
  SUBCASE("read where it is") { way = Way::borrowed; }
  std::string folder = "/tmp/queue_kill_test_XXXXXX";
  REQUIRE(mkdtemp(folder.data()));
  auto* progress = new (mmap(nullptr, sizeof(Progress), PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS, -1, 0)) Progress;
  std::mt19937 random(7);
  for (int life = 0; life < 25; ++life) {
    // Some children are killed while they start. The others get work done, however slowly.
    const uint64_t wanted = life % 5 == 0 ? 0 : progress->committed.load() + 1000;
    const pid_t child = fork();
    if (child == 0) work(folder, *progress, way);
    CHECK(wait_until([&] { return progress->committed.load() >= wanted; }));
    usleep(std::uniform_int_distribution<useconds_t>(500, 15'000)(random));
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);

    const uint64_t committed = progress->committed.load();
    const uint64_t acknowledged = progress->acknowledged.load();
    auto log = Log::open(options_of(folder));
    REQUIRE(log);
    recover_open_batches(**log, real_file_system(), {}, finish_plain);
    const auto reader = (*log)->reader("r");
    // The child may have died between its commit or acknowledgement and telling us so.
    uint64_t next = UINT64_MAX;
    while (true) {
      const auto record = reader->next();
      REQUIRE(record);
      if (!*record) break;
      for (const uint64_t number : numbers_in((**record).payload)) {
        if (next == UINT64_MAX) {
          CHECK(number >= acknowledged);
          CHECK(number <= acknowledged + 16);
          next = number;
        }
        REQUIRE(number == next);
        ++next;
      }
    }
    if (next != UINT64_MAX) {
      CHECK(next >= committed);
      CHECK(next <= committed + 1);
      progress->committed.store(next);
    } else {
      CHECK(acknowledged + 16 >= committed);
    }
    CHECK((*log)->reader_stats("r").dropped[static_cast<size_t>(DropReason::damaged)] == Counts{});
  }
  CHECK(progress->committed.load() > 100);
  CHECK((progress->borrowed.load() > 25) == (way == Way::borrowed));
  munmap(progress, sizeof(Progress));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace alloy::queue
