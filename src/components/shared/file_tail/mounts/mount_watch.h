// Detects network mounts that don't answer. Any file access there blocks its thread until the
// server is back, which may take days.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/mutex.h"

namespace alloy::file_tail {

// Returns the mount points of network file systems. `table` is the text of /proc/self/mountinfo,
// which can be read even if the servers hang.
std::vector<std::string> network_mounts(std::string_view table);

// Lists the mount points that hang, and therefore must not be accessed.
class HangingMounts {
 public:
  HangingMounts() = default;
  explicit HangingMounts(std::vector<std::string> folders) : folders_(std::move(folders)) {}

  bool empty() const { return folders_.empty(); }
  // Tells whether a path is on a hanging mount, even through a symbolic link. The check never
  // accesses such a mount.
  bool concern(std::string_view path) const;

 private:
  bool has(std::string_view path) const;

  std::vector<std::string> folders_;
};

// The class is thread-safe.
class MountWatch {
 public:
  // Tests can replace these system calls. `ask` returns when the mount has answered.
  struct System {
    std::function<std::vector<std::string>()> list;
    std::function<void(const std::string& mount)> ask;
    Duration timeout = 1s;  // A slower answer means that the mount hangs.
  };
  static System real_system();

  explicit MountWatch(System system = real_system());

  // Probes all mounts except those with an unanswered probe. It blocks for about a second for each
  // mount that turns out to hang.
  HangingMounts look();
  // Returns the result of the last look() without blocking.
  HangingMounts hanging() const;
  // Runs `touch`, which may access any file, once all mounts have answered. The call blocks for
  // about a second at most. Unfinished work continues on a thread that may outlive the watch, and
  // further calls do nothing until it is done.
  void touch_files(std::function<void()> touch) const;

 private:
  struct Queries;
  bool is_done_in_time(const std::string& name, std::function<void()> work) const;

  const System system_;
  const std::shared_ptr<Queries> queries_;
  // look() holds this mutex, or a second call would take the pending probes for hanging mounts.
  SerialMutex looking_;
  mutable Mutex mutex_;
  HangingMounts hanging_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
