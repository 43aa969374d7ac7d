// Names the folders of a bucket by time.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/time/time_zone.h"

namespace alloy::otelcol {

// Formats the time with strftime directives (timefmt), giving a name like "year=2026/month=01".
std::string format_partition(const std::string& format, const TimeZone& zone, WallTime time);

}  // namespace alloy::otelcol
