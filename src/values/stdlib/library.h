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

namespace alloy::stdlib {

// A function over values.
Value function(CallResult (*call)(std::span<const Value> arguments));
// A function that takes `count` strings, to which the arguments are converted.
Value text_function(size_t count, CallResult (*call)(std::span<const std::string> arguments));
// One that takes any number of strings.
Value text_function(CallResult (*call)(std::span<const std::string> arguments));

// The object with the given members.
Value make_namespace(std::initializer_list<std::pair<std::string_view, Value>> members);

// The errors of calls, in the words of Grafana Alloy.
CallError wrong_count(size_t expected, size_t actual);
CallError wrong_argument(size_t argument, const Value& value, std::string predicate);
CallError too_few(size_t expected, size_t actual);
CallError wrong_type(size_t argument, const Value& value, ValueType expected);

inline Converted<Value> as_it_is(const Value& value) { return value; }

// A function with one argument for each conversion, such as to_text. `call` gets their results.
template <auto call, auto... convert>
Value typed_function() {
  return function([](std::span<const Value> arguments) -> CallResult {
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
    return std::apply(call, std::move(taken));
  });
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
// Objects of such functions, none of which Grafana Alloy has.
Value collection_functions();
Value conversion_functions();

}  // namespace alloy::stdlib
