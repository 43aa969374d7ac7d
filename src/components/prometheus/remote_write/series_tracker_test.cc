#include "components/prometheus/remote_write/series_tracker.h"

#include <doctest/doctest.h>

namespace alloy::prometheus::remote_write {

TEST_CASE("a series without samples is inactive at the next sweep, and removed at the one after") {
  SeriesStore store;
  const SeriesRef quiet = store.intern(std::vector<Label>{{"__name__", "a"}});
  const SeriesRef busy = store.intern(std::vector<Label>{{"__name__", "b"}});
  SeriesTracker tracker;
  const auto see = [&](const SeriesRef& series, int64_t time_ms) {
    const Sample sample{series.get(), time_ms, 1};
    tracker.see({.samples = {&sample, 1}});
  };
  see(quiet, 10'000);
  see(busy, 10'000);
  see(busy, 20'000);
  CHECK(tracker.counts().active == 2);
  tracker.sweep(15'000);
  CHECK(tracker.counts().active == 1);
  CHECK(tracker.counts().removed == 0);
  tracker.sweep(15'000);
  CHECK(tracker.counts().active == 1);
  CHECK(tracker.counts().removed == 1);
  see(quiet, 30'000);
  CHECK(tracker.counts().active == 2);
  CHECK(tracker.counts().created == 3);
}

TEST_CASE("series are counted at any time, and a new one in an old slot counts as new") {
  constexpr int64_t hour_ms = 3'600'000;
  // The second time is one at which the tracker's ticks begin again.
  for (const int64_t now_ms : {int64_t{1'795'500'000'000}, int64_t{26} << 36}) {
    SeriesStore store;
    SeriesTracker tracker;
    const auto see = [&](const SeriesRef& series, int64_t time_ms) {
      const Sample sample{series.get(), time_ms, 1};
      tracker.see({.samples = {&sample, 1}});
    };
    for (int i = 0; i < 300; ++i) see(store.intern(std::vector<Label>{{"a", "b"}}), now_ms);
    CHECK(tracker.counts().created == 300);
    const SeriesRef series = store.intern(std::vector<Label>{{"a", "c"}});
    see(series, now_ms - hour_ms);
    see(series, now_ms + hour_ms);
    see(series, now_ms - 2 * hour_ms);
    tracker.sweep(now_ms - hour_ms / 2);
    CHECK(tracker.counts().active == 1);
    tracker.sweep(now_ms + 2 * hour_ms);
    CHECK(tracker.counts().active == 0);
  }
}

}  // namespace alloy::prometheus::remote_write
