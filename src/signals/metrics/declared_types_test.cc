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

}  // namespace alloy
