// The markers for series that another node or process has passed.
#include "components/prometheus/budget/moved_series.h"

#include <doctest/doctest.h>

#include "components/prometheus/budget/ledger.h"
#include "components/prometheus/budget/place_notes.h"
#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy::prometheus::budget {
namespace {

// Only the first of three series has a place.
struct OnePlace {
  OnePlace() {
    ledger.set_limits({.label = "team", .series_max = 1, .overrides = {}});
    for (const char* name : {"a", "b", "c"}) {
      samples.push_back({kept.emplace_back(sample_text::series_named(store, name)).get(), 1000, 1});
      ledger.note_sample(*kept.back(), 1000, now);
    }
    ledger.admit_noted(now);
  }

  SeriesStore store;
  Ledger ledger{store};
  const SteadyTime now = SteadyTime() + 1h;
  std::vector<SeriesRef> kept;
  std::vector<Sample> samples;
};

}  // namespace

TEST_CASE_FIXTURE(OnePlace, "a budget ends only the series that another node has passed lately") {
  using enum MovedSeries::Target;
  MovedSeries moved;
  const auto tell = [&](int64_t time_ms, Duration idle) {
    const std::string row = Note{time_ms, ledger.places(now + idle)}.encode();
    moved.set_index(MovedSeries::read({&row, 1}, 0));
  };
  const uint64_t passed = stable_hash(store.labels_of(*kept[0]));
  tell(10'000, 0s);
  CHECK_FALSE(moved.end(stable_hash(store.labels_of(*kept[1])), arrived, 20'000));
  CHECK(moved.end(passed, known, 20'000));
  tell(30'000, 20s);
  CHECK_FALSE(moved.end(passed, known, 30'000));
  tell(40'000, 0s);
  CHECK(moved.end(passed, known, 50'000));
  CHECK(moved.end(passed, arrived, 60'000));
  moved.forget_before(41'000);
  CHECK_FALSE(moved.end(passed, arrived, 70'000));
}

TEST_CASE_FIXTURE(OnePlace,
                  "a budget stores that its excess has passed until all of it has ended") {
  using enum Ledger::Way;
  const auto stored_way = [&] {
    const std::string places = ledger.places(now);
    const Ledger::Stored text{places, now};
    Ledger later(store);
    REQUIRE(later.restore({&text, 1}));
    return later.stored_way();
  };
  ledger.note_way({.samples = samples}, passing, none);
  ledger.note_way({.samples = std::span(samples).first(2)}, diverted, none);
  CHECK(stored_way() == passing);
  ledger.note_way({.samples = samples}, diverted, none);
  CHECK(stored_way() == none);
}

}  // namespace alloy::prometheus::budget
