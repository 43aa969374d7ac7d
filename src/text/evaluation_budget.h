// Limits the work of evaluating a text, because a few lines can ask for any amount of time and
// memory. One budget serves a whole request, and work is charged before it is done.
#pragma once

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/duration.h"

namespace re2 {
class RE2;
}

namespace alloy {

class Clock;

struct EvaluationLimits {
  uint64_t steps = 20'000'000;
  uint64_t bytes = uint64_t{512} << 20;  // Limits all values that exist at one time.
};

// Once a limit is passed the budget stays spent, and every charge returns false. So code may go on
// with an incomplete result, as long as the owner of the budget asks is_spent() in the end.
class EvaluationBudget {
 public:
  // Copying or searching this many bytes takes about as long as one step.
  static constexpr uint64_t bytes_per_step = 256;

  // Work ends soon after `stop` is requested. Short work doesn't notice it.
  explicit EvaluationBudget(EvaluationLimits limits = {}, std::stop_token stop = {})
      : limits_(limits), allowed_(limits), stop_(std::move(stop)) {}
  EvaluationBudget(const EvaluationBudget&) = delete;
  EvaluationBudget& operator=(const EvaluationBudget&) = delete;

  // Raises the limits in proportion to an input, so that its size alone never spends the budget.
  void allow_for_input(uint64_t bytes);
  // Adds a time limit, for work that counting steps underestimates. The clock must outlive the
  // budget.
  void limit_time(Clock& clock, Duration time);

  bool take_steps(uint64_t steps) {
    steps_ += steps;
    return steps_ < next_look_ || look();
  }
  // Charges for memory that is about to be taken, and for the time to fill it.
  bool take_bytes(uint64_t bytes);
  // These checks charge nothing, but mark the budget as spent if that much isn't left.
  bool require_steps(uint64_t steps);
  bool require_bytes(uint64_t bytes);
  // Checks the size and depth of one value without charging, since it may share its memory.
  bool require_size(uint64_t bytes, uint64_t depth);
  // Checks the stop token and the deadline now.
  bool look();
  // Charges nothing, but brings the next check of the stop token and the deadline closer.
  bool pass_time(uint64_t steps) {
    next_look_ -= steps < next_look_ ? steps : next_look_;
    return take_steps(0);
  }

  // Marks the budget as exhausted, and returns false.
  bool refuse(std::string reason);

  uint64_t steps() const { return steps_; }
  uint64_t bytes() const { return bytes_; }
  uint64_t bytes_left() const { return allowed_.bytes - bytes_; }
  // Returns the charged bytes that allow_for_input() hasn't paid for.
  uint64_t bytes_beyond_input() const;
  // Says that memory has been freed, so that no more than `bytes` are in use.
  void release_down_to(uint64_t bytes) { bytes_ = bytes < bytes_ ? bytes : bytes_; }

  bool is_spent() const { return !refusal_.empty(); }
  // Says which limit was passed.
  const std::string& refusal() const { return refusal_; }

  // A loop uses the same few patterns for each element, and only pays once for compiling them.
  std::vector<std::shared_ptr<const re2::RE2>> recent_patterns;

 private:
  static constexpr uint64_t steps_between_looks = 4096;

  bool refuse_steps();
  bool refuse_bytes();

  const EvaluationLimits limits_;
  EvaluationLimits allowed_;
  const std::stop_token stop_;
  Clock* clock_ = nullptr;
  Duration time_{};
  std::chrono::steady_clock::time_point end_;
  uint64_t steps_ = 0;
  uint64_t next_look_ = allowed_.steps < steps_between_looks ? 0 : steps_between_looks;
  uint64_t bytes_ = 0;
  std::string refusal_;
};

// While it exists, code that is too far below to be handed a budget charges this one: patterns, and
// lists that make their elements on demand. It must not live across a co_await.
class ThreadBudget {
 public:
  // A null budget exempts our own constants, whose users don't expect a failure.
  explicit ThreadBudget(EvaluationBudget* budget);
  ~ThreadBudget();
  ThreadBudget(const ThreadBudget&) = delete;
  ThreadBudget& operator=(const ThreadBudget&) = delete;

  // Returns the thread's budget, or null if it has none, as in running pipelines.
  static EvaluationBudget* current() { return current_; }

 private:
  static inline constinit thread_local EvaluationBudget* current_ = nullptr;

  EvaluationBudget* const outer_;
};

}  // namespace alloy
