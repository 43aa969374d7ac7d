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

// A move takes three bytes in SeriesRun::elements. Moves for labels take two or four more, and most
// moves for values take only one.
struct Move {
  static constexpr size_t bytes = 3;
  // A Move whose kind is at most this value copies `kind` bytes from the distance `number`.
  static constexpr uint8_t copy_size_max = 192;
  // These instructions write a sample's value. The preceding copy came from `number` series
  // earlier, unless that is 0. Kinds from `near_value` on imply a `number` from 0 on, which isn't
  // stored.
  static constexpr uint8_t near_value = copy_size_max + 1;
  static constexpr uint8_t value = 250;
  // A compact form of the move `label`, for most labels. Instead of `number` it stores four bytes:
  // the label's size in the lowest, and its id in the others.
  static constexpr uint8_t short_label = 251;
  // A label of `number` bytes that can't be copied from within the run. Its id follows the move.
  static constexpr uint8_t label = 252;
  // These three kinds of step write literal bytes: the tag and size (`number`) of a series, the
  // bytes in front of the value, and the timestamp.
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

// Stores a plan in the run. Returns false if one of the series is too large.
bool plan_run(const LabelPool& pool, SeriesRun& run, std::span<const Sample> samples);

}  // namespace alloy::prometheus::remote_write
