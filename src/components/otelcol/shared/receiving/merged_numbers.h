// Computes the value of points that have become one, since their other attributes are left out.
#pragma once

#include "components/otelcol/shared/receiving/switches.h"

namespace alloy::otelcol {

// Adds the value to `total`, which then covers `count` points, and returns their merged value.
inline otlp::NumberValue merge_number(MergeStrategy strategy, const otlp::NumberValue& value,
                                      int64_t count, otlp::NumberValue& total) {
  using otlp::NumberValue;
  if (count == 1) return total = value;
  const bool is_whole = value.kind == NumberValue::Kind::integer;
  const bool is_less = is_whole ? value.integer < total.integer : value.real < total.real;
  if (strategy == MergeStrategy::min) return total = is_less ? value : total;
  if (strategy == MergeStrategy::max) return total = is_less ? total : value;
  const int64_t divisor = strategy == MergeStrategy::avg ? count : 1;
  if (!is_whole) {
    total.real += value.real;
    return NumberValue::of(total.real / static_cast<double>(divisor));
  }
  if (__builtin_add_overflow(total.integer, value.integer, &total.integer))
    total.integer = value.integer < 0 ? INT64_MIN : INT64_MAX;
  return NumberValue::of(total.integer / divisor);
}

}  // namespace alloy::otelcol
