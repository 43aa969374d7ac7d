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
  ignored,  // They are characters as any other.
};

// A second row is an error, but a line end after the first row is allowed.
Result<std::vector<std::string>> parse_csv_row(std::string_view text, std::string_view delimiter,
                                               CsvQuotes quotes);

}  // namespace alloy::ottl
