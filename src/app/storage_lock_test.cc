#include "app/storage_lock.h"

#include <atomic>
#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "base/executor.h"

namespace alloy::app {
namespace {

struct TestFolder {
  TestFolder() {
    char name[] = "/tmp/storage_lock.XXXXXX";
    path = mkdtemp(name);
  }
  ~TestFolder() { std::filesystem::remove_all(path); }
  std::string path;
};

// Asks for the folder as a second process does, and keeps what it is told.
struct Attempt {
  static Task<> run(Attempt* self, std::string folder, StopToken stop) {
    const auto tell = [self](std::string_view what, const Error& why) {
      self->told += fmt::format("{}: {}\n", what, why.message());
    };
    self->lock = co_await take_storage(std::move(folder), self->clock, tell, std::move(stop));
  }
  ManualClock clock;
  std::string told;
  std::optional<Result<StorageLock>> lock;
};

}  // namespace

TEST_CASE("only one process has the storage folder") {
  const TestFolder folder;
  const std::string storage = folder.path + "/data";
  {
    const auto first = StorageLock::take(storage);
    REQUIRE(first);
    CHECK(first->is_held());
    const auto second = StorageLock::take(storage);
    REQUIRE(second);
    CHECK_FALSE(second->is_held());
  }
  CHECK(StorageLock::take(storage)->is_held());
}

TEST_CASE("a folder that can't be locked is an error") {
  const TestFolder folder;
  std::ofstream(folder.path + "/file") << "x";
  const auto lock = StorageLock::take(folder.path + "/file");
  REQUIRE_FALSE(lock);
  CHECK(lock.error().message().find("not a directory") != std::string::npos);
}

TEST_CASE("a storage folder that is removed meanwhile is made and locked anew") {
  const TestFolder folder;
  const std::string storage = folder.path + "/data";
  Executor executor(2);
  ManualClock clock;
  std::atomic<int> restored = 0;
  StopSource stop;
  TaskGroup tasks(executor.any());
  tasks.spawn(watch_storage(
      *StorageLock::take(storage), storage, executor, clock, {}, [&] { ++restored; },
      stop.get_token()));
  const auto remove_and_wait = [&] {
    const int before = restored;
    // A watcher that is awake could put a new lock into the folder that is being removed.
    while (clock.sleepers() == 0) std::this_thread::yield();
    std::filesystem::remove_all(storage);
    clock.advance(5s);
    while (restored == before) std::this_thread::yield();
  };
  remove_and_wait();
  const auto second = StorageLock::take(storage);
  REQUIRE(second);
  CHECK_FALSE(second->is_held());
  // A folder that is removed once more is made once more.
  remove_and_wait();
  CHECK(restored == 2);
  stop.request_stop();
  executor.run(tasks.join());
}

TEST_CASE("a process that starts while another one ends takes the storage folder over") {
  const TestFolder folder;
  Executor executor(2);
  Attempt attempt;
  std::optional first = *StorageLock::take(folder.path);
  TaskGroup tasks(executor.any());
  StopSource stop;
  tasks.spawn(Attempt::run(&attempt, folder.path, stop.get_token()));
  while (attempt.clock.sleepers() == 0) std::this_thread::yield();
  CHECK(attempt.told.find("waiting up to 10s for another process to end") != std::string::npos);
  SUBCASE("if it ends") {
    first.reset();
    attempt.clock.advance(100ms);
    executor.run(tasks.join());
    REQUIRE(*attempt.lock);
    CHECK((*attempt.lock)->is_held());
  }
  SUBCASE("or gives up") {
    attempt.clock.advance(10s);
    executor.run(tasks.join());
    REQUIRE_FALSE(*attempt.lock);
    CHECK(attempt.lock->error().message() ==
          fmt::format("the storage folder {} is in use by another process ({}): each needs a "
                      "--storage.path of its own",
                      folder.path, ::getpid()));
  }
  SUBCASE("or is stopped") {
    stop.request_stop();
    executor.run(tasks.join());
    CHECK(attempt.lock->error().kind() == ErrorKind::stopped);
  }
}

}  // namespace alloy::app
