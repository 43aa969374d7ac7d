// How far a reader of a log is: which records it has got, and which of them it has finished. It may
// finish them in any order.
#pragma once

#include <deque>
#include <map>
#include <span>
#include <vector>

#include "queue/cursor.h"

namespace alloy::queue {

// Not thread-safe.
class Progress {
 public:
  explicit Progress(const Cursor& position = {}) : next_(position) {}

  // The record that the reader gets next.
  const Cursor& next() const { return next_; }
  // Returns the oldest record that the reader hasn't finished. This position never goes back.
  const Cursor& cursor() const { return out_.empty() ? next_ : out_.begin()->second.begin; }
  bool is_out(uint64_t sequence) const { return out_.contains(sequence); }
  bool has_finished(uint64_t sequence) const {
    return sequence < next_.sequence && !is_out(sequence);
  }
  // Returns the number of unfinished records before this position, and of their items.
  Cursor unfinished_before(const Cursor& end) const;

  // Notes that the next record was handed to the reader.
  void hand_out(const RecordHeader& header);
  // Marks a record as finished. Returns false unless it was handed out and is unfinished.
  bool finish(uint64_t sequence);
  // Passes over the records before this position. Returns the number of those that weren't
  // finished, and of their items.
  Cursor skip_to(const Cursor& position);
  // Works like skip_to(), and also finishes the handed-out records before the position.
  Cursor drop_before(const Cursor& position);
  // Makes the unfinished records be handed out again, but not the finished ones between them.
  void rewind();

  // Returns the ranges of finished records that come after next().
  std::vector<RecordRange> finished() const { return {finished_.begin(), finished_.end()}; }
  void set_finished(std::span<const RecordRange> finished);

 private:
  void pass_finished();

  Cursor next_;
  std::map<uint64_t, RecordRange> out_;  // Records handed out, by sequence number.
  Counts out_counts_ = {};
  std::deque<RecordRange> finished_;  // The ranges are sorted by sequence number.
};

}  // namespace alloy::queue
