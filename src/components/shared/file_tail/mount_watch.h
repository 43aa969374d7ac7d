// Knows which network mounts don't answer. Whoever touches a file there waits until the server is
// back, which may take days, and so does everything that comes behind it on the same thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/mutex.h"

namespace alloy::file_tail {

// Returns the folders on which network file systems are mounted. `table` is the text of
// /proc/self/mountinfo, which can be read whatever the servers do.
std::vector<std::string> network_mounts(std::string_view table);

// Folders that must not be touched.
class HangingMounts {
 public:
  HangingMounts() = default;
  explicit HangingMounts(std::vector<std::string> folders) : folders_(std::move(folders)) {}

  bool empty() const { return folders_.empty(); }
  // Tells whether a file or folder is one of them or in one, also if a link leads there. Touches
  // only what is outside of them.
  bool concern(std::string_view path) const;

 private:
  bool has(std::string_view path) const;

  std::vector<std::string> folders_;
};

// From any thread.
class MountWatch {
 public:
  // Tests may replace all of it. `ask` returns when the mount has answered.
  struct System {
    std::function<std::vector<std::string>()> list;
    std::function<void(const std::string& mount)> ask;
    Duration timeout = 1s;  // A slower answer means that the mount hangs.
  };
  static System real_system();

  explicit MountWatch(System system = real_system());

  // Asks all mounts, but for those that still owe an answer. Blocks for about a second for each
  // that turns out to hang.
  HangingMounts look();
  // The result of the last look. Never blocks.
  HangingMounts hanging() const;
  // Does something that touches files anywhere, as soon as all mounts have answered. Blocks for
  // about a second at most: what isn't done by then is done later, by a thread that may outlive the
  // watch, and until then further calls do nothing.
  void touch_files(std::function<void()> touch) const;

 private:
  struct Queries;
  bool is_done_in_time(const std::string& name, std::function<void()> work) const;

  const System system_;
  const std::shared_ptr<Queries> queries_;
  SerialMutex looking_;  // Held by a look: another one would take its queries for unanswered.
  mutable Mutex mutex_;
  HangingMounts hanging_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
