#include "app/storage_lock.h"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "app/seed.h"
#include "app/version.h"
#include "base/duration.h"
#include "base/file.h"
#include "base/text.h"

namespace alloy::app {
namespace {

constexpr std::string_view lock_name = "alloy.lock";
// A process that has been asked to stop may need some seconds to hand over what it has.
constexpr Duration lock_timeout = 10s;
constexpr Duration interval = 100ms;
constexpr Duration watch_interval = 5s;

Error in_use(const std::string& folder) {
  // The lock file contains the holder's process id, as the holder itself sees it.
  constexpr size_t id_max = 20;
  const auto id = read_file(std::filesystem::path(folder) / lock_name, id_max);
  return Error(
      fmt::format("the storage folder {} is in use by another process{}: each needs a "
                  "--storage.path of its own",
                  folder, id && !id->empty() ? fmt::format(" ({})", trim(*id)) : ""));
}

}  // namespace

StorageLock::~StorageLock() {
  if (file_ >= 0) ::close(file_);
}

Result<StorageLock> StorageLock::take(const std::string& folder) {
  const std::string path = std::filesystem::path(folder) / lock_name;
  std::error_code ignored;  // If the folder can't be created, open() reports the reason.
  std::filesystem::create_directories(folder, ignored);
  StorageLock lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock.is_held()) return std::unexpected(Error::from_errno("open " + path));
  if (::flock(lock.file_, LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) return StorageLock();
    return std::unexpected(Error::from_errno("lock " + path));
  }
  // The process id only tells others who holds the lock, so a failed write is harmless.
  const std::string id = fmt::format("{}\n", ::getpid());
  [[maybe_unused]] const bool is_told =
      ::ftruncate(lock.file_, 0) == 0 && ::pwrite(lock.file_, id.data(), id.size(), 0) > 0;
  return lock;
}

bool StorageLock::is_taken(const std::string& folder) {
  const std::string path = std::filesystem::path(folder) / lock_name;
  const StorageLock look(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return look.is_held() && ::flock(look.file_, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

bool StorageLock::is_lost(const std::string& folder) const {
  struct stat ours{};
  struct stat there{};
  if (!is_held() || ::fstat(file_, &ours) != 0) return false;
  const std::string path = std::filesystem::path(folder) / lock_name;
  if (::stat(path.c_str(), &there) != 0) return errno == ENOENT;
  return there.st_dev != ours.st_dev || there.st_ino != ours.st_ino;
}

Task<Result<StorageLock>> take_storage(std::string folder, Clock& clock,
                                       std::function<void(std::string_view, const Error&)> tell,
                                       StopToken stop) {
  const SteadyTime end = clock.steady() + lock_timeout;
  for (bool is_told = false;; is_told = true) {
    auto lock = StorageLock::take(folder);
    if (!lock) {
      tell("can't lock the storage folder", lock.error());
      co_return StorageLock();
    }
    if (lock->is_held()) co_return lock;
    if (clock.steady() >= end) co_return std::unexpected(in_use(folder));
    if (!is_told)
      tell(
          fmt::format("waiting up to {} for another process to end", format_duration(lock_timeout)),
          in_use(folder));
    if (co_await clock.sleep(interval, stop) == Wake::stopped)
      co_return fail("stopped", ErrorKind::stopped);
  }
}

namespace {

// Takes the lock anew if its folder was lost, and returns the lock to hold from now on.
StorageLock restore_storage(StorageLock lock, const std::string& folder, const Logger& logger,
                            const std::function<void()>& restore) {
  if (!lock.is_lost(folder)) return lock;
  auto fresh = StorageLock::take(folder);
  if (fresh && !fresh->is_held()) fresh = std::unexpected(in_use(folder));
  if (!fresh) {
    logger.error("the storage folder is gone and can't be made anew",
                 {{"folder", folder}, {"err", fresh.error()}});
    return lock;
  }
  logger.warn("the storage folder was removed or replaced; going on in a new one",
              {{"folder", folder}});
  restore();
  return *std::move(fresh);
}

}  // namespace

Task<> watch_storage(StorageLock lock, std::string folder, Executor& executor, Clock& clock,
                     Logger logger, std::function<void()> restore, StopToken stop) {
  if (!lock.is_held()) co_return;
  while (co_await clock.sleep(watch_interval, stop) == Wake::elapsed) {
    lock = co_await run_blocking(executor.blocking(), [&] {
      return restore_storage(std::move(lock), folder, logger, restore);
    });
  }
}

Task<> keep_storage(StorageLock lock, std::string folder, std::string uid, Executor& executor,
                    Logger logger, StopToken stop) {
  const auto restore = [folder, uid, logger] {
    const auto kept = keep_seed(folder, uid, version().version, real_clock());
    if (!kept) logger.warn("failed to keep the installation's id", {{"err", kept.error()}});
  };
  co_await watch_storage(std::move(lock), folder, executor, real_clock(), logger, restore,
                         std::move(stop));
}

}  // namespace alloy::app
