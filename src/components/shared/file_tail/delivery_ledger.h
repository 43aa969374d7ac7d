// Tracks the parts of a file that have been passed on but not acknowledged. The mark advances when
// everything before it has been acknowledged. What is acknowledged further on is noted beside it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "components/shared/file_tail/rotation/read_marks.h"
#include "components/shared/line_holds.h"

namespace alloy::file_tail {

// From any thread.
class DeliveryLedger : public std::enable_shared_from_this<DeliveryLedger> {
 public:
  // Whatever marks the position outlives the ledger; `on_failure` is called, from any thread, when
  // there is a range to hand on again, until silence().
  DeliveryLedger(std::shared_ptr<ReadMarks> marks, ReadMark mark, std::function<void()> on_failure)
      : marks_(std::move(marks)),
        mark_(mark),
        committed_(mark.offset()),
        end_(committed_),
        has_notes_(!marks_->delivered(mark).empty()),
        on_failure_(std::move(on_failure)) {}

  // The range follows the last one, or lies within one that is under way.
  DeliveryPointer begin(Range range);
  // Returns a range whose delivery has failed, once nobody holds lines of it any more.
  std::optional<Range> find_failed() const;
  DeliveryPointer begin_again(Range failed);
  // Tells those who hold lines whether further ones may follow.
  void set_source_state(SourceState state) { state_ = state; }
  // Tells whether everything has been acknowledged.
  bool is_settled() const;
  int64_t committed() const;
  // No more calls of `on_failure`.
  void silence();
  // The mark is about to be freed: nothing moves it any more.
  void abandon();

 private:
  using Ranges = std::multimap<int64_t, int64_t>;  // From the beginning to the end. They may nest.

  void settle(Ranges::iterator underway, Delivery::Outcome outcome);
  void note_delivered(Range range) REQUIRES(mutex_);

  std::atomic<SourceState> state_ = SourceState::open;
  const std::shared_ptr<ReadMarks> marks_;  // Keeps the mark's memory.
  mutable Mutex mutex_;
  std::optional<ReadMark> mark_ GUARDED_BY(mutex_);
  int64_t committed_ GUARDED_BY(mutex_);
  int64_t end_ GUARDED_BY(mutex_);  // Everything before it has been begun.
  bool has_notes_ GUARDED_BY(mutex_);
  std::function<void()> on_failure_ GUARDED_BY(mutex_);
  Ranges underway_ GUARDED_BY(mutex_);
  Ranges failed_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
