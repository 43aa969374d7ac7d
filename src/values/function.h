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
  // Nothing more is known than the message: diagnostics have no place for it.
  bool is_plain = false;
  // Grafana Alloy gives a mistake about a null no place, but our own functions do.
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
    first_valid,          // It gets the first one that can be evaluated.
    only_one_if_valid,    // It takes one, and gets none if that can't be evaluated.
    all_but_never_shown,  // Messages don't quote their strings.
  };
  virtual Arguments arguments() const { return Arguments::all; }
};

}  // namespace alloy
