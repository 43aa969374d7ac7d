// Notices that open files are written to, renamed or removed (inotify).
#pragma once

#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "base/task.h"

namespace alloy {

class FileEvents {
 public:
  // Watches one file until it is destroyed. The FileEvents object must outlive it.
  class Watch {
   public:
    Watch(Watch&& other) noexcept
        : events_(std::exchange(other.events_, nullptr)), id_(other.id_), number_(other.number_) {}
    Watch& operator=(Watch&&) = delete;
    ~Watch();

   private:
    friend class FileEvents;
    Watch(FileEvents& events, int id, uint64_t number)
        : events_(&events), id_(id), number_(number) {}
    FileEvents* events_;
    int id_;
    uint64_t number_;
  };

  // Fails if the system's limit of inotify instances is reached.
  static Result<std::unique_ptr<FileEvents>> create();
  ~FileEvents();
  FileEvents(const FileEvents&) = delete;
  FileEvents& operator=(const FileEvents&) = delete;

  // Watches the file that is open under this descriptor, whatever becomes of its name. `on_change`
  // is called by run(). From any thread.
  Result<Watch> watch(int descriptor, std::function<void()> on_change);

  // Reports changes until it is asked to stop. If events were lost, all watches are notified. It
  // pauses for `pause` after each round, which limits the load that a busy file causes.
  Task<> run(Duration pause, StopToken stop);

 private:
  struct Listener {
    uint64_t number;
    std::function<void()> on_change;
  };

  explicit FileEvents(int descriptor) : descriptor_(descriptor) {}
  void unwatch(int id, uint64_t number);
  void tell(int id);
  void tell_all();

  const int descriptor_;
  Mutex mutex_;
  uint64_t next_number_ GUARDED_BY(mutex_) = 0;
  // The key is inotify's watch descriptor.
  std::unordered_map<int, std::vector<Listener>> listeners_ GUARDED_BY(mutex_);
};

}  // namespace alloy
