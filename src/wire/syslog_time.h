// The times that senders put into messages of RFC 3164.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace alloy::wire {

struct SyslogTime {
  size_t size = 0;                     // The length of the time in the text; 0 if there is none.
  std::optional<int64_t> nanoseconds;  // Unset if the text is a device's uptime.
};

// The time at the front: "Nov  6 14:55:56" as the RFC has it, with decimals, with a year before or
// behind the day, with the name of its zone; RFC 3339; the uptime of a device. Without a year it is
// of the one that brings it closest to `now_ns`.
SyslogTime read_syslog_time(std::string_view text, int64_t now_ns);

}  // namespace alloy::wire
