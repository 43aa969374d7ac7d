// The types of operators, grouped by purpose.
#pragma once

#include <span>
#include <string_view>

#include "components/otelcol/shared/operators/operator.h"

namespace alloy::otelcol::operators {

struct OperatorType {
  std::string_view name;
  // Creates the operator. Errors are recorded in `settings`.
  OperatorPointer (*make)(Settings& settings, const OperatorContext& around);
};

template <class T>
OperatorPointer make_of_type(Settings& settings, const OperatorContext& around) {
  return std::make_unique<T>(settings, around);
}

std::span<const OperatorType> parser_types();
std::span<const OperatorType> transformer_types();
// Returns the operators that hold records back or choose their destination.
std::span<const OperatorType> combining_types();
std::span<const OperatorType> output_types();

}  // namespace alloy::otelcol::operators
