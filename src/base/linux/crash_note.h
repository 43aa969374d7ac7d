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
#include <vector>

#include "base/mutex.h"
#include "base/task.h"

namespace alloy {

// This class is thread-safe.
class CrashNote : public std::enable_shared_from_this<CrashNote> {
 public:
  // Work counts as runaway if the process grows by more than `growth_bytes_max` before it waits.
  CrashNote(std::string folder, uint64_t id, uint64_t growth_bytes_max);

  // Returns how many earlier processes have crashed during this work.
  uint64_t crashes() const { return crashes_; }
  // Resets the count after the work has succeeded, since the earlier crashes had another cause.
  void clear() const;

  void watch(std::move_only_function<void()> work) const;
  // From now on, a crash adds `weight` to the crash count instead of 1.
  void set_weight(uint64_t weight) { weight_ = weight; }
  // Returns an executor that watches a coroutine while it runs, but not while it is suspended.
  static AnyExecutor watching(const std::shared_ptr<const CrashNote>& note, AnyExecutor strand);

 private:
  friend class DeferredWork;
  friend class Suspects;
  class Step;
  void store(uint64_t crashes) const;

  const std::string folder_;
  const std::string path_;  // The size of this file is the count.
  const uint64_t growth_bytes_max_;
  uint64_t crashes_ = 0;
  std::atomic<uint64_t> weight_ = 1;
};

// The crash counters (CrashNote) of the work that produced a piece of data. Inside
// DeferredWork::run(), they keep a crash from being blamed on the component's other data.
class Suspects {
 public:
  static Suspects of_this_thread();
  void add(const Suspects& others) {
    if (!others.notes_.empty()) add_notes(others);
  }
  // Runs the work, and blames a crash only on these suspects. The work may change this object.
  template <class Work>
  void blame_for(Work work) const {
    watch(std::ref(work));
  }

 private:
  void add_notes(const Suspects& others);
  void watch(std::move_only_function<void()> work) const;

  std::vector<std::weak_ptr<const CrashNote>> notes_;
};

// A component that holds data and processes it later or on another thread runs that work here. A
// crash then counts against each CrashNote whose work left data, for as long as the note lives.
class DeferredWork {
 public:
  // Records that the watched work on this thread has left data in the component.
  void note_held();
  // Work that has crashed before runs under a global lock, so call this before taking other locks.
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
