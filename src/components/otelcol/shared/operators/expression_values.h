// Common functions for operators and functions in expressions.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "components/otelcol/shared/operators/expression.h"

namespace alloy::otelcol::operators {

// Returns the name of the value's type, such as "string", "int" or "nil".
std::string_view kind_name(const AnyValue& value);
std::optional<double> number_of(const AnyValue& value);
// Numbers are equal by value, whatever their kind.
bool are_equal(const AnyValue& left, const AnyValue& right);
// Returns a negative, zero or positive number, or nothing if the values can't be ordered.
std::optional<int> compare(const AnyValue& left, const AnyValue& right);
AnyValue keep_text(Scratch& scratch, std::string_view text);

// Creates a call of a function with its compiled arguments. Returns null for unknown names.
// Functions with a predicate evaluate it for each element.
Result<NodePointer> make_call(std::string_view name, std::vector<NodePointer> arguments);
// Creates a call of a method of times or durations. The object is the first argument.
Result<NodePointer> make_method_call(std::string_view name, std::vector<NodePointer> arguments);
bool takes_predicate(std::string_view name);
// The names of all functions and methods.
std::vector<std::string_view> function_names();

}  // namespace alloy::otelcol::operators
