// Keeps a second process out of the storage folder. Two processes would write to the same queues
// and positions, and lose each other's data.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/error.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/task.h"

namespace alloy::app {

// The lock is held while this object lives. The system releases it however the process ends.
class StorageLock {
 public:
  StorageLock() = default;
  StorageLock(StorageLock&& other) noexcept : file_(std::exchange(other.file_, -1)) {}
  StorageLock& operator=(StorageLock&& other) noexcept {
    std::swap(file_, other.file_);
    return *this;
  }
  ~StorageLock();

  // Makes the folder if need be. If another process has the lock, it is not held.
  static Result<StorageLock> take(const std::string& folder);
  // Checks without taking the lock, so that two concurrent checks don't see each other.
  static bool is_taken(const std::string& folder);
  bool is_held() const { return file_ >= 0; }
  // Tells whether somebody has removed or replaced the folder. The lock then protects nothing.
  bool is_lost(const std::string& folder) const;

 private:
  explicit StorageLock(int file) : file_(file) {}
  int file_ = -1;
};

// Takes the lock, but waits a while for a process that is about to end, as in a rolling update, and
// reports that to `tell`. If the folder can't be locked, as on some network file systems, the
// program goes on without a lock.
Task<Result<StorageLock>> take_storage(std::string folder, Clock& clock,
                                       std::function<void(std::string_view, const Error&)> tell,
                                       StopToken stop);

// Watches the folder while the program runs. If the folder is removed, this creates it and the lock
// again and calls `restore` for the rest. Components that store data there do the same.
Task<> watch_storage(StorageLock lock, std::string folder, Executor& executor, Clock& clock,
                     Logger logger, std::function<void()> restore, StopToken stop);

// Works like watch_storage(), and restores the installation's id.
Task<> keep_storage(StorageLock lock, std::string folder, std::string uid, Executor& executor,
                    Logger logger, StopToken stop);

}  // namespace alloy::app
