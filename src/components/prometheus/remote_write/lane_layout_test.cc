#include "components/prometheus/remote_write/lane_layout.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::remote_write {

TEST_CASE("lanes get equal shares of few series as of many, and neighbours stay together") {
  constexpr size_t lanes = 3;
  SeriesStore store;
  std::vector<SeriesRef> series;
  std::vector<Sample> samples;
  std::vector<Sample> room;
  const LaneLayout layout(lanes, 500);
  for (const size_t count : {40, 1'000, 70'000}) {
    while (series.size() < count) {
      series.push_back(store.intern(std::vector<Label>{{"n", std::to_string(series.size())}}));
      samples.push_back({series.back().get(), 1, 1});
    }
    const auto shares = layout.divide(samples, room);
    REQUIRE(shares.size() == lanes);
    for (const LaneLayout::Share& share : shares) {
      CHECK(share.samples.size() > count / lanes * 8 / 10);
      CHECK(share.samples.size() < count / lanes * 12 / 10);
    }
  }
  CHECK(layout.divide(std::span(samples).last(500), room).size() <= 2);
}

}  // namespace alloy::prometheus::remote_write
