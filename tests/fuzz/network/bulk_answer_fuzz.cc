// Whatever answers a bulk request, reading it ends with an error or a result for each document.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "components/otelcol/shared/bulk/bulk_answer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::otelcol;
  const auto results = read_bulk_answer({reinterpret_cast<const char*>(data), size}, 2);
  if (!results) return 0;
  ASSERT(results->size() == 2);
  for (const BulkResult& result : *results)
    ASSERT((result.fate == BulkResult::Fate::stored) == result.problem.empty());
  return 0;
}
