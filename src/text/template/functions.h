// The functions that templates can call: those of Go's text/template, of sprig, and of Alloy.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "text/template/value.h"

namespace alloy::go_template {

using Arguments = std::span<const Value>;

// Thrown by a function that fails. It ends the execution.
struct Failure {
  std::string message;
  bool is_at_limit = false;
  // Records the message and returns false, for use in return statements.
  bool operator()(std::string text) {
    message = std::move(text);
    return false;
  }
  // Records a failure for input that is valid, but larger than this program allows.
  bool at_limit(std::string text) {
    is_at_limit = true;
    return (*this)(std::move(text));
  }
};

// Stores a function's result and returns true, for use in return statements.
inline bool give(std::string text, Value& out) {
  out = Value::text(std::move(text));
  return true;
}

struct Function {
  std::string_view name;
  // A letter for each parameter: s string, i int, I int64, f float64, b bool, m map, * anything;
  // the last one is repeated if "+" follows.
  std::string_view parameters;
  bool (*call)(Arguments in, Value& out, Failure& failure);
};

// Returns the template function with this name, or null.
const Function* find_function(std::string_view name);

std::vector<std::string_view> function_names();

// Tells whether a function sees nothing of the program and its machine but the time.
bool is_self_contained(const Function& function);

// Each table lists a group of template functions, and ends with a nameless entry.
extern const Function built_in_functions[];
extern const Function text_functions[];
extern const Function case_functions[];
extern const Function number_functions[];
extern const Function list_functions[];
extern const Function map_functions[];
extern const Function type_functions[];
extern const Function time_functions[];
extern const Function expression_functions[];
extern const Function encoding_functions[];
extern const Function path_functions[];
extern const Function version_functions[];
extern const Function random_functions[];
extern const Function environment_functions[];

// `and` and `or` evaluate no more than they need.
bool is_lazy(std::string_view name);

// Go's fmt.Sprintf.
std::string format(std::string_view format, Arguments arguments);

// A field or method of a value that is no map: of times, durations, versions.
bool call_method(const Value& receiver, std::string_view name, Arguments arguments, Value& out,
                 Failure& failure);

}  // namespace alloy::go_template
