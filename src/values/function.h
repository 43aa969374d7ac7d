// Functions of the configuration language.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "values/builders.h"
#include "values/value_error.h"

namespace alloy {

// The reason why a call failed: a wrong argument, or a problem with the call as a whole.
struct CallError {
  ValueError error;
  // The argument that `error` is about; none: the function itself.
  std::optional<size_t> argument;
  // The error has only a message, so its diagnostic has no source position.
  bool is_plain = false;
  // Grafana Alloy gives errors about a null no source position, but our own functions do.
  bool has_place_for_null = false;

  static CallError in_argument(size_t index, ValueError error) {
    return {.error = std::move(error), .argument = index};
  }
  static CallError failed(std::string message) {
    return {.error = {.message = std::move(message)}};
  }
  static CallError plain(std::string message) {
    return {.error = {.message = std::move(message)}, .is_plain = true};
  }
};

using CallResult = std::expected<ChargedValue, CallError>;

class Function {
 public:
  virtual ~Function() = default;
  // The evaluator has charged for reading the outermost level of each argument once.
  virtual CallResult call(std::span<const Value> arguments, EvaluationBudget& budget) const = 0;

  enum class Arguments : unsigned char {
    all,
    first_valid,          // The function gets the first argument that evaluates.
    only_one_if_valid,    // The function's only argument is omitted if evaluating it fails.
    all_but_never_shown,  // Error messages don't quote the arguments' strings.
  };
  virtual Arguments arguments() const { return Arguments::all; }
};

}  // namespace alloy
