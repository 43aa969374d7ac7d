#include "components/otelcol/exporter/datadog/sketch.h"

#include <doctest/doctest.h>

namespace alloy::otelcol::exporter_datadog {

TEST_CASE("a sketch pays for all buckets between two bounds") {
  OutputBudget budget(100'000);
  Sketch sketch(budget);
  sketch.add(1, 2, 1);
  CHECK(budget.taken() == 45);
  for (int i = 0; i < 2; ++i) sketch.add(-1e200, 1e200, 1);
  CHECK(budget.is_exceeded());
}

}  // namespace alloy::otelcol::exporter_datadog
