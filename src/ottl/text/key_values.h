// Texts of keys with values: a=1 b="x y".
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

struct KeyValueMarks {
  std::string_view between = "=";  // Key and value.
  std::string_view behind = " ";   // A pair.
};

// Quotes of either kind keep marks in a value, and are not part of it.
Result<std::vector<std::pair<std::string, std::string>>> parse_key_values(
    std::string_view text, const KeyValueMarks& marks);

// With quotes where parse_key_values() would need them.
void append_key_value_text(std::string_view text, const KeyValueMarks& marks, std::string& out);

}  // namespace alloy::ottl
