// Defines try() and can(). The evaluator catches the errors, so they only get valid arguments.
#include "values/stdlib/library.h"

namespace alloy::stdlib {
namespace {

CallResult first_valid(Arguments arguments, EvaluationBudget&) {
  return ChargedValue::existing(arguments.front());
}

CallResult is_valid(Arguments arguments, EvaluationBudget&) {
  return ChargedValue::boolean(!arguments.empty());
}

}  // namespace

Value error_functions() {
  return make_namespace({{"can", function(&is_valid, Function::Arguments::only_one_if_valid)},
                         {"try", function(&first_valid, Function::Arguments::first_valid)}});
}

}  // namespace alloy::stdlib
