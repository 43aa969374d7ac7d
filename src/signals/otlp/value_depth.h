// Limits how deep an edit may nest a value. Copying and encoding one call themselves at each level.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/error.h"
#include "signals/otlp/any_value.h"

namespace alloy::otlp {

inline bool has_at_most_levels(const AnyValue& value, size_t levels) {
  if (!value.is(AnyKind::map) && !value.is(AnyKind::array)) return true;
  if (levels == 0) return false;
  const auto fits = [levels](const AnyValue& inner) {
    return has_at_most_levels(inner, levels - 1);
  };
  return value.is(AnyKind::map) ? std::ranges::all_of(value.as_map(), fits, &KeyValue::value)
                                : std::ranges::all_of(value.as_array(), fits);
}

// Fails if the value, nested under `keys` keys, would be too deep to be decoded again.
inline Result<> check_depth(const AnyValue& value, size_t keys) {
  constexpr size_t depth_max = any_value_depth_max;
  if (keys <= depth_max && has_at_most_levels(value, depth_max - keys)) return {};
  return fail("the value would be nested more than 200 levels deep");
}

}  // namespace alloy::otlp
