// Defines an active series as backends bill it. Budgets and the page "Cost" share this.
#pragma once

#include <chrono>

namespace alloy {

// A series is active for this long after its last sample. A staleness marker is such a sample, and
// doesn't end it.
inline constexpr std::chrono::minutes active_series_window{20};

}  // namespace alloy
