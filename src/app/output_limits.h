// Fits the pieces that exporters make to the program's limit of memory.
#pragma once

#include <algorithm>

#include "components/otelcol/shared/exporting/output_budget.h"

namespace alloy::app {

// Derives the size limits for output from the memory limit. A sender needs several times its
// request's size, and each running scrape of a metrics page holds one data point.
inline otelcol::OutputLimits output_limits_within(size_t memory_bytes) {
  using otelcol::OutputLimits;
  return {
      .piece_bytes = std::clamp<size_t>(memory_bytes / 16, 4 << 20, OutputLimits::piece_bytes_max),
      .point_bytes =
          std::clamp<size_t>(memory_bytes / 128, 1 << 20, OutputLimits::point_bytes_max)};
}

}  // namespace alloy::app
