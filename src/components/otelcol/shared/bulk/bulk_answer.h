// Reads the response of the Bulk API, which has a result for each document of the request.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::otelcol {

// A request with this query gets only the parts of the response that are read here.
inline constexpr std::string_view bulk_answer_query =
    "filter_path=items.*.status,items.*.error.type,items.*.error.reason,"
    "items.*.error.caused_by.reason";

struct BulkResult {
  enum class Fate : unsigned char { stored, try_again, refused };
  Fate fate = Fate::stored;
  int64_t status = 0;
  std::string problem = {};
};

// Fails unless the response has exactly `count` results.
Result<std::vector<BulkResult>> read_bulk_answer(std::string_view body, size_t count);

}  // namespace alloy::otelcol
