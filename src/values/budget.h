// Limits the work of loops, generated blocks and local values. With these, a few lines can ask for
// any amount of time and memory.
#pragma once

#include <cstdint>
#include <string>

#include "values/value.h"

namespace alloy {

// Each function returns false once a limit is passed.
class EvaluationBudget {
 public:
  struct Limits {
    uint64_t steps = 20'000'000;
    uint64_t bytes = uint64_t{512} << 20;
  };
  static constexpr size_t depth_max = 1000;

  EvaluationBudget() = default;
  explicit EvaluationBudget(Limits limits) : limits_(limits) {}

  bool take_steps(uint64_t steps);
  // A function may go through all elements of its argument, but quicker than a loop does.
  bool take_argument(const Value& value);
  // Counts a value that was just made, without the values in it.
  bool take_outermost(const Value& value);
  // Counts a value as if it shared nothing, because that is how comparing and showing it go.
  bool take_whole(const Value& value) { return take_whole(value, 0); }

  // Says which limit was passed.
  std::string refusal() const;

 private:
  bool take_whole(const Value& value, size_t depth);

  Limits limits_;
  uint64_t steps_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace alloy
