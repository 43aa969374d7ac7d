// Limits the CPU time of the statements in one walk through a batch.
//
// They may read or change what an item shares with the others, such as its span or its resource. If
// that is large, the size of a batch says nothing about its cost. Other slow work is the user's
// wish, and is never refused.
#pragma once

#include <optional>

#include "base/clock.h"
#include "base/error.h"
#include "ottl/context.h"

namespace alloy::ottl {

class WalkTime {
 public:
  void add_finished(size_t bytes) { bytes_ += bytes; }
  // Notes the next item, and tells whether it is time for a check().
  bool add_item() { return ++items_ % items_between_checks == 0; }
  // Fails with an is_too_large() error if the walk takes too long. `context` is the next item's.
  Result<> check(Level level, const Context& context);

 private:
  static constexpr uint64_t items_between_checks = 32;

  uint64_t items_ = 0;
  uint64_t bytes_ = 0;
  std::optional<SteadyTime> next_reading_;
  std::optional<Duration> first_reading_;
};

}  // namespace alloy::ottl
