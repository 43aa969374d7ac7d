// Limits what the stages make of one batch. They may copy a long label for each line, match or
// element of an array, so the size of a batch says little about its cost.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>

#include "base/memory/memory_share.h"
#include "base/memory/scratch.h"
#include "signals/log_batch.h"

namespace alloy::loki::process {

// Scratch memory is counted automatically. No stage gets a line that has exceeded the budget, so
// only loops within a stage have to check it.
class BatchBudget {
 public:
  static constexpr size_t batch_bytes_base = size_t{128} << 20;
  static constexpr size_t growth_max = 32;

  explicit BatchBudget(const Scratch& scratch) : scratch_(scratch) {}

  void begin_batch() {
    charged_ = shares_ = 0;
    batch_end_ = line_end_ = taken() + batch_bytes_base;
  }
  // Each line gets a budget by its size, plus less than half of what the batch has left. Costly
  // lines therefore leave enough for the others, unless there are about a hundred of them.
  void begin_line(size_t bytes) {
    const size_t left = batch_end_ - std::min(batch_end_, taken());
    const size_t share = growth_max * (bytes + empty_line_bytes);
    shares_ += share;
    line_bytes_ = bytes;
    batch_end_ += share;
    const size_t spare = left - std::min(left, reserve_bytes);
    line_end_ = batch_end_ - left + std::max(spare / 2, std::min(left, reserve_bytes / 128));
  }
  void charge(size_t bytes) { charged_ += bytes; }
  // Text that is only compared or hashed takes time, but no memory.
  void charge_reading(size_t bytes) { charged_ += bytes / 8; }
  bool is_exceeded() const { return taken() > line_end_; }
  void spend_line() { charged_ += line_end_ + 1 - std::min(line_end_ + 1, taken()); }
  // The hard limit for a stage that doesn't check the budget, or allocates outside the scratch.
  size_t ceiling_bytes() const {
    // The source has up to two copies of the line.
    const size_t room = room_ - std::min(room_, 2 * line_bytes_);
    return std::min(2 * (batch_bytes_base + shares_), std::max(room, reserve_bytes));
  }

 private:
  static constexpr size_t empty_line_bytes = 16;
  static constexpr size_t reserve_bytes = batch_bytes_base / 4;
  size_t taken() const { return scratch_.bytes() + charged_; }

  const Scratch& scratch_;
  // A line that hits the ceiling is dropped, so it may use all memory an idle program leaves free.
  const size_t room_ = bytes_of_share({}) / 4 * 3;
  size_t line_bytes_ = 0;
  size_t charged_ = 0;
  size_t shares_ = 0;  // The sum of the budgets of the batch's lines.
  size_t batch_end_ = 0;
  size_t line_end_ = 0;
};

inline size_t bytes_of(std::span<const Label> labels) {
  size_t bytes = labels.size_bytes();
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  return bytes;
}

}  // namespace alloy::loki::process
