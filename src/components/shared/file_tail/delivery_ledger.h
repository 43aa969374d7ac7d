// Tracks the parts of a file that were passed on but not acknowledged. The read mark advances once
// all data before it is acknowledged. Acknowledged ranges beyond it are stored separately.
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

// The class is thread-safe.
class DeliveryLedger : public std::enable_shared_from_this<DeliveryLedger> {
 public:
  // The ledger keeps `marks` alive. Until silence(), `wake` is called from any thread when a
  // range has to be sent again, or a stage waits for the reader.
  DeliveryLedger(std::shared_ptr<ReadMarks> marks, ReadMark mark, std::function<void()> wake,
                 std::shared_ptr<const void> log)
      : marks_(std::move(marks)),
        log_(std::move(log)),
        mark_(mark),
        committed_(mark.offset()),
        end_(committed_),
        has_notes_(!marks_->delivered(mark).empty()),
        wake_(std::move(wake)) {}

  // Starts the delivery of a range, which must follow the last range or lie within a pending one.
  DeliveryPointer begin(Range range);
  // Returns a range whose delivery has failed, once no stage holds lines of it any more.
  std::optional<Range> find_failed() const;
  DeliveryPointer begin_again(Range failed);
  // Calls `done` from any thread once all data before `end` is acknowledged. Call it before the
  // range that ends there is. Only the first call for an `end` counts.
  void when_committed(int64_t end, std::function<void()> done);
  // Tells the stages that hold lines whether more lines may follow.
  void set_source_state(SourceState state) { state_ = state; }
  // Tells the stages that all lines which the log had at this time have been passed on.
  void set_caught_up(SteadyTime time) { caught_up_ = time; }
  // Tells whether everything has been acknowledged.
  bool is_settled() const;
  int64_t committed() const;
  // Stops further calls of `wake`.
  void silence();
  // Stops updating the mark. Call this before the mark is freed.
  void abandon();

 private:
  using Ranges = std::multimap<int64_t, int64_t>;  // Maps begin to end offsets. Ranges may nest.

  bool catch_up(SteadyTime time);
  void settle(Ranges::iterator underway, Delivery::Outcome outcome);
  void note_delivered(Range range) REQUIRES(mutex_);

  std::atomic<SourceState> state_ = SourceState::open;
  std::atomic<SteadyTime> caught_up_ = SteadyTime::min();
  const std::shared_ptr<ReadMarks> marks_;  // Keeps the mark's memory mapped.
  const std::shared_ptr<const void> log_;   // The log's identity; see log_of().
  mutable Mutex mutex_;
  std::optional<ReadMark> mark_ GUARDED_BY(mutex_);
  int64_t committed_ GUARDED_BY(mutex_);
  int64_t end_ GUARDED_BY(mutex_);  // The end of the furthest range that was begun.
  SteadyTime awaited_ GUARDED_BY(mutex_) = SteadyTime::min();
  bool has_notes_ GUARDED_BY(mutex_);
  std::function<void()> wake_ GUARDED_BY(mutex_);
  Ranges underway_ GUARDED_BY(mutex_);
  Ranges failed_ GUARDED_BY(mutex_);
  std::map<int64_t, std::function<void()>> when_committed_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
