// Building blocks for the functions in expressions.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "components/otelcol/shared/operators/expression_nodes.h"

namespace alloy::otelcol::operators {

using Values = std::span<const AnyValue>;
using Evaluate = Result<AnyValue> (*)(Values values, Scope& scope);

struct FunctionDescription {
  std::string_view name;
  size_t arguments_min;
  size_t arguments_max;
  Evaluate evaluate;
};
std::span<const FunctionDescription> list_functions();

Result<NodePointer> make_predicate_call(std::string_view name, std::vector<NodePointer> arguments);
std::vector<std::string_view> predicate_function_names();

inline std::unexpected<Error> refuse_argument(const AnyValue& value, std::string_view wanted) {
  return fail(fmt::format("expected {}, but got {}", wanted, kind_name(value)));
}
inline Result<std::string_view> read_text(const AnyValue& value) {
  if (value.is(AnyKind::text)) return value.as_text();
  return refuse_argument(value, "string");
}
inline Result<double> read_number(const AnyValue& value) {
  if (const auto number = number_of(value)) return *number;
  return refuse_argument(value, "a number");
}
inline Result<int64_t> read_integer(const AnyValue& value) {
  if (value.is(AnyKind::integer)) return value.as_integer();
  return refuse_argument(value, "int");
}
using ValueList = otlp::List<AnyValue>;
inline Result<ValueList> read_list(const AnyValue& value) {
  if (value.is(AnyKind::array)) return value.as_array();
  return refuse_argument(value, "array");
}

// Adds up numbers. The sum is an integer if all of them are integers.
Result<AnyValue> sum_of(std::span<const AnyValue> numbers);
// sorted_by() sorts `values` by `keys`, one key per value. It fails if keys can't be compared.
enum class SortOrder : uint8_t { rising, falling };
Result<AnyValue> sorted_by(std::span<const AnyValue> keys, std::span<const AnyValue> values,
                           SortOrder order, Scratch& scratch);
// Parses the sort order "asc" or "desc".
Result<SortOrder> read_sort_order(const AnyValue& value);

}  // namespace alloy::otelcol::operators
