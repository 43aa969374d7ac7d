// Chooses over how many lanes the streams are spread.
//
// A request that has some lines of every stream has to wait for the one before it. Requests of
// different lanes have no stream in common, so the sender can have them under way together. Each
// lane takes memory and makes requests smaller, so there are only several while full requests wait
// for a distant endpoint.
#pragma once

#include <cstdint>
#include <optional>

#include "base/clock.h"

namespace alloy::loki::write {

// The class isn't thread-safe, and does no I/O.
class LaneChoice {
 public:
  static constexpr size_t lanes_max = 16;

  struct Backlog {
    uint64_t requests = 0;
    std::optional<Duration> answer_time = std::nullopt;  // Nothing if the endpoint never answered.
  };
  void note_full_request(size_t streams, const Backlog& backlog, SteadyTime now);
  size_t lanes(SteadyTime now);

 private:
  size_t lanes_ = 1;
  size_t full_requests_ = 0;  // Full multi-stream requests since lanes_ last changed.
  SteadyTime needed_at_;
};

}  // namespace alloy::loki::write
