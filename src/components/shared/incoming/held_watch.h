// Keeps the held lines of an earlier process from ending every start.
//
// Stages join them and work on the result later, on any thread. No single batch can be blamed then,
// so all that were in hand at two deaths are set aside together.
#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string>

#include "base/linux/crash_note.h"
#include "base/mutex.h"

namespace alloy::incoming {

// A service. From any thread.
class HeldWatch {
 public:
  HeldWatch(std::string crash_folder, uint64_t memory_limit);

  // A source asks this when it finds held batches. It gets a yes once at most.
  bool must_set_aside(const std::string& component_id);
  // A held batch is in hand for as long as the result lives.
  std::shared_ptr<void> take_in_hand();

  // Runs work that may meet such lines, and returns its result. `watch` may be null.
  template <class Work>
  static auto run(HeldWatch* watch, Work work) {
    if (watch == nullptr || *watch->in_hand_ == 0) return work();
    decltype(work()) result{};
    watch->note()->watch([&] { result = work(); });
    return result;
  }

 private:
  // Most processes never need it, and its signal handlers.
  std::shared_ptr<const CrashNote> note();

  const std::string crash_folder_;
  const uint64_t growth_bytes_max_;
  const std::shared_ptr<std::atomic<int>> in_hand_ = std::make_shared<std::atomic<int>>(0);
  Mutex mutex_;
  std::shared_ptr<const CrashNote> note_ GUARDED_BY(mutex_);
  std::set<std::string> emptied_sources_ GUARDED_BY(mutex_);
};

}  // namespace alloy::incoming
