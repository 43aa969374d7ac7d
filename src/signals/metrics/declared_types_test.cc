#include "signals/metrics/declared_types.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("a series has the declared type of its family") {
  DeclaredTypes types;
  types.add("threads_count", FamilyType::gauge);
  types.add("threads", FamilyType::summary);
  types.add("requests", FamilyType::counter);
  types.add("queue", FamilyType::gauge);
  CHECK(types.type_of("threads_count") == FamilyType::gauge);
  CHECK(types.type_of("threads_sum") == FamilyType::summary);
  CHECK(types.type_of("requests") == FamilyType::counter);
  CHECK(types.type_of("requests_total") == FamilyType::counter);
  CHECK(types.type_of("queue_total") == FamilyType::unknown);
  CHECK(types.type_of("") == FamilyType::unknown);

  types.add("age", FamilyType::gauge_histogram);
  CHECK(types.type_of("age_bucket") == FamilyType::gauge_histogram);
  types.clear();
  CHECK(types.type_of("requests") == FamilyType::unknown);
}

TEST_CASE("a gauge keeps its type beside the family of a counter with its name") {
  for (const bool is_gauge_first : {true, false}) {
    DeclaredTypes types;
    types.add("bytes", is_gauge_first ? FamilyType::gauge : FamilyType::counter);
    types.add("bytes", is_gauge_first ? FamilyType::counter : FamilyType::gauge);
    types.add("go_memstats_alloc_bytes", FamilyType::counter);
    CHECK(types.type_of("bytes") == FamilyType::gauge);
    CHECK(types.type_of("bytes_total") == FamilyType::counter);
    CHECK(types.type_of("go_memstats_alloc_bytes") == FamilyType::gauge);
    CHECK(types.type_of("go_memstats_alloc_bytes_total") == FamilyType::counter);
  }
}

}  // namespace alloy
