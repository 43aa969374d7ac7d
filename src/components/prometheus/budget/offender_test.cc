// Checks whom a budget names when no metric has most of the refused series.
#include "components/prometheus/budget/offender.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy::prometheus::budget {

TEST_CASE("a budget names the largest metric, and the label that multiplies it") {
  SeriesStore store;
  Offender offender;
  CHECK((offender.metric() + offender.label()).empty());
  const auto refuse = [&](const std::string& name) {
    offender.note(*sample_text::series_named(store, name), store);
  };
  for (int pod = 0; pod < 13; ++pod) {
    for (int le = 0; le < 8; ++le) refuse(fmt::format("h_bucket,le={},pod={}", le, pod));
    for (int other = 0; other < 100; ++other)
      refuse(fmt::format("m{0},own={0},pod={1}", other, pod));
  }
  CHECK(offender.metric() == "h_bucket");
  CHECK(offender.label() == "pod");
  for (int id = 0; id < 200; ++id) refuse(fmt::format("flood,id={},pod=1", id));
  CHECK(offender.metric() == "flood");
  CHECK(offender.label() == "id");
}

}  // namespace alloy::prometheus::budget
