// Names the folders of a bucket by time.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/time/time_zone.h"

namespace alloy::otelcol {

// "year=2026/month=01", by the directives of strftime (timefmt).
std::string format_partition(const std::string& format, const TimeZone& zone, WallTime time);

}  // namespace alloy::otelcol
