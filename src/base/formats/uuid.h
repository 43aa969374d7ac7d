// UUIDs (RFC 9562) as text.
#pragma once

#include <span>
#include <string>

#include "base/clock.h"

namespace alloy {

// Returns a UUID of version 4, which is random.
std::string random_uuid();
// Returns a UUID of version 7. It sorts behind those of earlier milliseconds.
std::string timed_uuid(WallTime time);

std::string format_uuid(std::span<const unsigned char, 16> bytes);

}  // namespace alloy
