// Times as the API server spells them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace alloy::kubernetes {

// Parses an RFC 3339 time into nanoseconds since the epoch. Returns nothing for invalid text.
std::optional<int64_t> parse_time(std::string_view text);

// Formats a time as RFC 3339 in UTC with whole seconds, as API queries expect it.
std::string format_time_in_seconds(int64_t nanoseconds);

}  // namespace alloy::kubernetes
