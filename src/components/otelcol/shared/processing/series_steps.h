// Processors that compare a point with the one before it remember the last one of each series. If
// the next component has no room for a batch, the same points come again and are to give the same
// results: the series step back.
#pragma once

#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "components/otelcol/shared/processing/series_table.h"

namespace alloy::otelcol {

struct LastPoint {
  std::string encoded;  // Empty: there was none yet.
  uint64_t time = 0;    // In Unix nanoseconds.
};

// The changes that one batch made to the series of a table.
class SeriesSteps {
 public:
  // Puts `next` in the place of `last`, which is returned, until the next step.
  const LastPoint& step(const otlp::Digest& key, LastPoint& last, LastPoint next) {
    const uint64_t time = next.time;
    return steps_
        .emplace_back(
            Step{.key = key, .time = time, .before = std::exchange(last, std::move(next))})
        .before;
  }
  // Series that other batches have stepped on since then stay as they are.
  void take_back(SeriesTable<LastPoint>& table, SteadyTime now) {
    for (Step& step : std::views::reverse(steps_)) {
      LastPoint* const last = table.find(step.key, now);
      if (last != nullptr && last->time == step.time) *last = std::move(step.before);
    }
    steps_.clear();
  }

 private:
  struct Step {
    otlp::Digest key;
    uint64_t time = 0;
    LastPoint before;
  };
  std::vector<Step> steps_;
};

}  // namespace alloy::otelcol
