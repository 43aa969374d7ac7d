// Counts in a file how often a piece of work has ended the process, so that a later process can
// leave it out.
//
// Only what happens on the work's own thread counts: a crash, or a kill while it is taking memory
// or CPU time without end. The system's kill for lack of memory looks like any other, so the note
// is written as soon as the work runs away, and taken back if it returns. Otherwise no file is
// made.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "base/mutex.h"
#include "base/task.h"

namespace alloy {

// From any thread.
class CrashNote : public std::enable_shared_from_this<CrashNote> {
 public:
  // Work runs away if the process grows by more than `growth_bytes_max` before it waits again.
  CrashNote(std::string folder, uint64_t id, uint64_t growth_bytes_max);

  // Returns how many earlier processes this work has ended.
  uint64_t crashes() const { return crashes_; }
  // The work has succeeded, so the earlier crashes had another cause.
  void clear() const;

  void watch(std::move_only_function<void()> work) const;
  // Returns an executor that watches each step of a coroutine, and so not its waits.
  static AnyExecutor watching(const std::shared_ptr<const CrashNote>& note, AnyExecutor strand);

 private:
  friend class DeferredWork;
  class Step;
  void store(uint64_t crashes) const;

  const std::string folder_;
  const std::string path_;  // The size of this file is the count.
  const uint64_t growth_bytes_max_;
  uint64_t crashes_ = 0;
};

// Belongs to a component that holds data, and works on it later or on another thread. That work
// counts against all watched work whose data it may meet, for as long as their notes live.
class DeferredWork {
 public:
  // Says that the work on this thread has left data behind.
  void note_held();
  // Suspects take turns, so this has to come before the component's own locks.
  template <class Work>
  void run(Work work) {
    has_notes_ ? watch(std::ref(work)) : work();
  }

 private:
  void watch(std::move_only_function<void()> work);

  std::atomic<bool> has_notes_ = false;
  Mutex mutex_;
  std::set<std::weak_ptr<const CrashNote>, std::owner_less<>> notes_ GUARDED_BY(mutex_);
};

}  // namespace alloy
