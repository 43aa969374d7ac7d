#include "values/budget.h"

#include <algorithm>

#include <fmt/format.h>

#include "values/secret.h"

namespace alloy {
namespace {

// A function goes through about this many bytes in the time of one step.
constexpr uint64_t bytes_per_step = 256;

uint64_t own_bytes(const Value& value) {
  if (value.is_string()) return value.as_string().size();
  if (value.is_array()) return value.as_array()->size() * sizeof(Value);
  if (const SecretText* secret = value.secret()) return secret->text().size();
  return value.is_object() ? value.as_object()->size() * sizeof(Object::Member) : 0;
}

}  // namespace

bool EvaluationBudget::take_steps(uint64_t steps) { return (steps_ += steps) <= limits_.steps; }

// Objects are searched by their keys.
bool EvaluationBudget::take_argument(const Value& value) {
  return value.is_object() || take_steps(own_bytes(value) / bytes_per_step);
}

bool EvaluationBudget::take_outermost(const Value& value) {
  return (bytes_ += own_bytes(value)) <= limits_.bytes;
}

bool EvaluationBudget::take_whole(const Value& value, size_t depth) {
  if (depth > depth_max || !take_outermost(value)) return false;
  if (value.is_object()) {
    return std::ranges::all_of(value.as_object()->members(), [&](const Object::Member& member) {
      bytes_ += member.key.size();
      return take_whole(member.value, depth + 1);
    });
  }
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    if (!take_whole(value.as_array()->at(i), depth + 1)) return false;
  return true;
}

std::string EvaluationBudget::refusal() const {
  if (steps_ > limits_.steps)
    return fmt::format("the evaluation takes more than {} steps", limits_.steps);
  if (bytes_ > limits_.bytes)
    return fmt::format("the evaluation makes more than {} MiB of values", limits_.bytes >> 20);
  return fmt::format("the value is nested more than {} levels deep", depth_max);
}

}  // namespace alloy
