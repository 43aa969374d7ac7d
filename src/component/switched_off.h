// A component that its lifecycle block switches off has exited, like one that has given up. Only
// the second is a fault.
#pragma once

#include <string_view>

#include "component/health.h"

namespace alloy {

inline constexpr std::string_view switched_off_words = "switched off by its lifecycle block";

inline bool has_given_up(const Health& health) {
  return health.state == HealthState::exited && health.message != switched_off_words;
}

}  // namespace alloy
