// Texts of keys with values: a=1 b="x y".
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

struct KeyValueMarks {
  std::string_view between = "=";  // Separates a key from its value.
  std::string_view behind = " ";   // Separates two pairs.
};

// Delimiters within single or double quotes belong to the value. The quotes are removed.
Result<std::vector<std::pair<std::string, std::string>>> parse_key_values(
    std::string_view text, const KeyValueMarks& marks);

// Appends a key or value, in quotes if parse_key_values() would need them.
void append_key_value_text(std::string_view text, const KeyValueMarks& marks, std::string& out);

}  // namespace alloy::ottl
