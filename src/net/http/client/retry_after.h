// Reads the time at which a server wants to be asked again.
#pragma once

#include <string_view>

#include "base/clock.h"
#include "base/duration.h"

namespace alloy::net {

// Parses Retry-After: seconds or a date (RFC 9110, section 10.2.3). Returns at most one day, or 0
// if the text is unusable.
Duration parse_retry_after(std::string_view text, WallTime now);

}  // namespace alloy::net
