#include "components/loki/write/lane_choice.h"

#include <doctest/doctest.h>

namespace alloy::loki::write {

TEST_CASE("there are several lanes only while full requests wait for a distant endpoint") {
  const struct {
    size_t streams;
    LaneChoice::Backlog backlog;
    size_t lanes;
  } cases[] = {
      {200, {1000, 80ms}, 16}, {200, {1000, std::nullopt}, 16},
      {200, {1000, 16ms}, 4},  {200, {1000, 2ms}, 1},
      {200, {3, 80ms}, 1},     {1, {1000, 80ms}, 1},
  };
  for (const auto& each : cases) {
    const SteadyTime now = SteadyTime() + 1h;
    LaneChoice choice;
    for (int i = 0; i < 100; ++i) choice.note_full_request(each.streams, each.backlog, now);
    CHECK(choice.lanes(now + 9s) == each.lanes);
    CHECK(choice.lanes(now + 10s) == (each.lanes + 1) / 2);
    CHECK(choice.lanes(now + 1min) == 1);
  }
}

}  // namespace alloy::loki::write
