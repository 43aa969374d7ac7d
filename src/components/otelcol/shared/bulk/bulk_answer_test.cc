#include "components/otelcol/shared/bulk/bulk_answer.h"

#include <doctest/doctest.h>

namespace alloy::otelcol {

TEST_CASE("a document waits for room for its shard, and a refusal names its cause") {
  const auto results = read_bulk_answer(R"({"items": [
    {"create": {"status": 400, "error": {"type": "validation_exception",
      "reason": "this cluster currently has [4]/[4] maximum shards open;"}}},
    {"create": {"status": 400, "error": {"type": "mapper_parsing_exception",
      "reason": "failed to parse", "caused_by": {"reason": "no number"}}}}]})",
                                        2);
  REQUIRE(results);
  CHECK(results->front().fate == BulkResult::Fate::try_again);
  CHECK(results->back().fate == BulkResult::Fate::refused);
  CHECK(results->back().problem.ends_with("failed to parse: no number"));
}

}  // namespace alloy::otelcol
