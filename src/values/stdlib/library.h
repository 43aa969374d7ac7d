// Building blocks for the namespaces of the standard library.
#pragma once

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/error.h"
#include "values/function.h"
#include "values/value.h"
#include "values/value_size.h"

namespace alloy::stdlib {

using Arguments = std::span<const Value>;
using Texts = std::span<const std::string>;

// A function over values.
Value function(CallResult (*call)(Arguments, EvaluationBudget&),
               Function::Arguments how = Function::Arguments::all);
// A function that takes `count` strings, to which the arguments are converted.
Value text_function(size_t count, CallResult (*call)(Texts, EvaluationBudget&));
// Makes a function that takes any number of strings.
Value text_function(CallResult (*call)(Texts, EvaluationBudget&));

// Returns the text in place of an optional secret that isn't secret, such as the content of a file.
Value to_plain(const Value& value, EvaluationBudget& budget);

// Values that `==` finds equal have equal hashes.
size_t hash_value(const Value& value, EvaluationBudget& budget);

// The object with the given members.
Value make_namespace(std::initializer_list<std::pair<std::string_view, Value>> members);

CallError spent(const EvaluationBudget& budget);
// The errors of calls, in the words of Grafana Alloy.
CallError wrong_count(size_t expected, size_t actual);
CallError wrong_argument(size_t argument, const Value& value, std::string predicate);
CallError too_few(size_t expected, size_t actual);
CallError wrong_type(size_t argument, const Value& value, ValueType expected);

inline Converted<Value> as_it_is(const Value& value) { return value; }

// A function with one argument for each conversion, such as to_text. `call` gets their results, and
// then the budget.
template <auto call, auto... convert>
Value typed_function(Function::Arguments how = Function::Arguments::all) {
  constexpr auto converting = [](Arguments arguments, EvaluationBudget& budget) -> CallResult {
    if (arguments.size() != sizeof...(convert))
      return std::unexpected(wrong_count(sizeof...(convert), arguments.size()));
    size_t next = 0;
    std::optional<CallError> mistake;
    const auto take = [&]<class T>(Converted<T> (*conversion)(const Value&)) -> T {
      Converted<T> converted = conversion(arguments[next++]);
      if (converted) return *std::move(converted);
      if (!mistake) mistake = CallError::in_argument(next - 1, std::move(converted).error());
      return {};
    };
    std::tuple<typename decltype(convert(Value()))::value_type...> taken{take(convert)...};
    if (mistake) return std::unexpected(*std::move(mistake));
    return std::apply([&](auto&... each) { return call(std::move(each)..., budget); }, taken);
  };
  return function(converting, how);
}

// The namespaces, each in a file of its own.
Value array_namespace();
Value constants_namespace();
Value convert_namespace();
Value encoding_namespace();
Value file_namespace();
Value regex_namespace();
Value string_namespace();
Value sys_namespace();
// The functions that are in no namespace.
Value coalesce_function();
Value json_path_function();
// Each returns an object of top-level functions that Grafana Alloy doesn't have.
Value collection_functions();
Value conversion_functions();
Value list_functions();
Value text_functions();
Value error_functions();

}  // namespace alloy::stdlib
