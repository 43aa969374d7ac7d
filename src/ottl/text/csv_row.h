// A row of comma-separated values (RFC 4180), as Go's encoding/csv reads it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::ottl {

enum class CsvQuotes : unsigned char {
  strict,
  lazy,     // Quotes may stand within fields, and need not be doubled.
  ignored,  // Quotes are ordinary characters.
};

// The whole text is one row. Line breaks outside of quotes become one "\n" in their field, except
// for those at the beginning and the end.
Result<std::vector<std::string>> parse_csv_row(std::string_view text, std::string_view delimiter,
                                               CsvQuotes quotes);

// Splits at each delimiter, and fails at the limit for the values of one text.
Result<std::vector<std::string_view>> split_fields(std::string_view text,
                                                   std::string_view delimiter);

}  // namespace alloy::ottl
