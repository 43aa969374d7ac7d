#include "text/evaluation_budget.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"

namespace alloy {
namespace {

// Depth is limited since values are compared, shown and freed recursively. The limit leaves room
// for deep JSON inside a deep expression.
constexpr uint64_t value_depth_max = 2000;
// The values that a text of JSON or YAML becomes are many times larger than the text.
constexpr uint64_t bytes_per_input_byte = 32;
constexpr uint64_t steps_per_input_byte = 8;

}  // namespace

void EvaluationBudget::allow_for_input(uint64_t bytes) {
  allowed_.steps += bytes * steps_per_input_byte;
  allowed_.bytes += bytes * bytes_per_input_byte;
}

void EvaluationBudget::limit_time(Clock& clock, Duration time) {
  clock_ = &clock;
  time_ = time;
  end_ = clock.steady() + time;
}

bool EvaluationBudget::take_bytes(uint64_t bytes) {
  if (!require_bytes(bytes)) return false;
  bytes_ += bytes;
  return take_steps(bytes / bytes_per_step);
}

bool EvaluationBudget::require_steps(uint64_t steps) {
  return !is_spent() && (steps_ + steps <= allowed_.steps || refuse_steps());
}

bool EvaluationBudget::require_bytes(uint64_t bytes) {
  return !is_spent() && (bytes <= bytes_left() || refuse_bytes());
}

bool EvaluationBudget::require_size(uint64_t bytes, uint64_t depth) {
  if (depth > value_depth_max)
    return refuse(fmt::format("the value is nested more than {} levels deep", value_depth_max));
  return !is_spent() && (bytes <= allowed_.bytes || refuse_bytes());
}

bool EvaluationBudget::look() {
  if (!require_steps(0)) return false;
  if (stop_.stop_requested()) return refuse("the evaluation was stopped");
  if (clock_ != nullptr && clock_->steady() > end_) {
    return refuse(fmt::format("the evaluation takes more than {} seconds",
                              std::chrono::duration_cast<std::chrono::seconds>(time_).count()));
  }
  next_look_ = std::min(steps_ + steps_between_looks, allowed_.steps + 1);
  return true;
}

uint64_t EvaluationBudget::bytes_beyond_input() const {
  return bytes_ - std::min(bytes_, allowed_.bytes - limits_.bytes);
}

bool EvaluationBudget::refuse(std::string reason) {
  if (!is_spent()) refusal_ = std::move(reason);
  next_look_ = 0;
  return false;
}

bool EvaluationBudget::refuse_steps() {
  return refuse(fmt::format("the evaluation takes more than {} steps", limits_.steps));
}

bool EvaluationBudget::refuse_bytes() {
  return refuse(
      fmt::format("the evaluation makes more than {} MiB of values", limits_.bytes >> 20));
}

ThreadBudget::ThreadBudget(EvaluationBudget* budget) : outer_(std::exchange(current_, budget)) {}

ThreadBudget::~ThreadBudget() { current_ = outer_; }

}  // namespace alloy
