// Times as text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace alloy {

// Formats as RFC 3339 in UTC, with as many decimals as necessary, like Go's RFC3339Nano:
// "2026-11-24T08:10:00.123Z". The epoch means "never" and becomes Go's zero time,
// 0001-01-01T00:00:00Z.
std::string format_rfc3339(WallTime time);
// Parses RFC 3339 with any time zone and fraction. Returns nothing if the text is invalid.
std::optional<WallTime> parse_rfc3339(std::string_view text);

}  // namespace alloy
