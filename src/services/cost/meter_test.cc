// When the meter of the page "Cost" counts.
#include "services/cost/meter.h"

#include <doctest/doctest.h>

namespace alloy::cost {

TEST_CASE("the cost can be counted while nobody looks and across a restart") {
  ManualClock clock;
  Meter meter(clock, 0);
  meter.count_always();
  clock.advance(1h);
  meter.tidy();
  CHECK(meter.is_counting());
  Meter next_run(clock, 0);
  REQUIRE(next_run.restore(meter.save()));
  next_run.count_always();
  CHECK(next_run.seconds() == 3600);
}

}  // namespace alloy::cost
