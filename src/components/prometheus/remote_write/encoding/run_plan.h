// Says how to write a run of series in protocol 1.0, in a few bytes per series.
//
// A plan is a list of moves. Nearly all of them copy what is further up in the run, and such a copy
// takes in as many labels as it can, with the time before them and the value behind them.
#pragma once

#include <cstdint>
#include <cstring>
#include <span>

#include "components/prometheus/remote_write/encoding/series_runs.h"

namespace alloy::prometheus::remote_write {

// A move takes three bytes in SeriesRun::elements, that of a label two or four more, and most of
// those for values only one.
struct Move {
  static constexpr size_t bytes = 3;
  // Kinds up to this one are copies of so many bytes, and `number` is their distance.
  static constexpr uint8_t copy_size_max = 192;
  // The value of the series. The copy before it came from `number` series further up, unless that
  // is 0. The kinds between these two stand for the numbers from 0 on, which then aren't stored.
  static constexpr uint8_t near_value = copy_size_max + 1;
  static constexpr uint8_t value = 250;
  // The same as the next for most labels. Four bytes stand in the place of `number`: the size in
  // the lowest one, and the id.
  static constexpr uint8_t short_label = 251;
  // A label of `number` bytes that isn't within reach in the run. Its id follows the move.
  static constexpr uint8_t label = 252;
  // These three are written as they are: the tag and size of a series, which is `number`, what
  // stands in front of the value, and the time.
  static constexpr uint8_t series_head = 253;
  static constexpr uint8_t point_head = 254;
  static constexpr uint8_t time = 255;

  uint8_t kind = 0;
  uint16_t number = 0;

  static Move read(const char* at) {
    Move move{.kind = static_cast<uint8_t>(*at)};
    std::memcpy(&move.number, at + 1, sizeof move.number);
    return move;
  }
  bool is_copy() const { return kind <= copy_size_max; }
  bool is_value() const { return kind >= near_value && kind <= value; }
};

// Gives the run its plan. False: one of the series is too large.
bool plan_run(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples);

}  // namespace alloy::prometheus::remote_write
