// Defines slice, zip, any and all.
#include <algorithm>

#include "values/convert.h"
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

Converted<size_t> to_index(const Value& value) {
  if (!value.is_number() || value.as_number().as_integer() < 0 ||
      !(Number::integer(value.as_number().as_integer()) == value.as_number()))
    return std::unexpected(ValueError::failed(value, "should be a whole number from 0"));
  return static_cast<size_t>(value.as_number().as_integer());
}

// An end beyond the list means its end, so that "the first ten" needs no condition.
CallResult slice_list(const ArrayPointer& list, size_t begin, size_t end,
                      EvaluationBudget& budget) {
  ListBuilder part(budget);
  for (size_t i = begin; i < std::min(end, list->size()) && part.add(list->at(i));) ++i;
  return part.finish();
}

CallResult zip_lists(Arguments arguments, EvaluationBudget& budget) {
  if (arguments.empty()) return std::unexpected(too_few(1, 0));
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (!arguments[i].is_array())
      return std::unexpected(wrong_type(i, arguments[i], ValueType::array));
    if (arguments[i].as_array()->size() != arguments[0].as_array()->size())
      return std::unexpected(wrong_argument(i, arguments[i], "isn't as long as the first list"));
  }
  ListBuilder rows(budget);
  for (size_t i = 0; i < arguments[0].as_array()->size() && budget.take_steps(1); ++i) {
    ListBuilder row(budget);
    for (const Value& list : arguments) row.add(list.as_array()->at(i));
    rows.add(row.finish().value());
  }
  return rows.finish();
}

// Looks for the element that decides: a true one for `any`, and a false one for `all`.
template <bool deciding>
CallResult decide(const ArrayPointer& list, EvaluationBudget&) {
  bool is_found = false;
  for (size_t i = 0; i < list->size(); ++i) {
    const Value element = list->at(i);
    if (!element.is_boolean()) {
      return std::unexpected(
          CallError::in_argument(0, ValueError::wrong_type(element, ValueType::boolean).inside(i)));
    }
    is_found = is_found || element.as_boolean() == deciding;
  }
  return ChargedValue::boolean(is_found == deciding);
}

}  // namespace

Value list_functions() {
  return make_namespace({{"all", typed_function<decide<false>, to_array>()},
                         {"any", typed_function<decide<true>, to_array>()},
                         {"slice", typed_function<slice_list, to_array, to_index, to_index>()},
                         {"zip", function(&zip_lists)}});
}

}  // namespace alloy::stdlib
